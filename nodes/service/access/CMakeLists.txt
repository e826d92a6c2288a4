find_library(NETTLE_LIBRARY nettle REQUIRED)
find_library(CRYPT_LIBRARY crypt REQUIRED)
plumbline_room(nodes_access DEPS nodes_base LIBS ${NETTLE_LIBRARY} ${CRYPT_LIBRARY})

# The check of origins is a library of its own, so that a program that embeds a node needs neither
# of these two.
get_target_property(others nodes_access SOURCES)
set(origin ${others})
list(FILTER origin INCLUDE REGEX "/origin\\.cc$")
list(REMOVE_ITEM others ${origin})
set_target_properties(nodes_access PROPERTIES SOURCES "${others}")
add_library(nodes_origin STATIC ${origin})
target_link_libraries(nodes_origin PUBLIC plumbline_flags nodes_base)
target_link_libraries(nodes_access PUBLIC nodes_origin)
