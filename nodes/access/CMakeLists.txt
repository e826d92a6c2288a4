find_library(NETTLE_LIBRARY nettle REQUIRED)
plumbline_room(nodes_access DEPS nodes_base LIBS ${NETTLE_LIBRARY})
