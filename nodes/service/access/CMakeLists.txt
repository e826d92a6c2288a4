find_library(NETTLE_LIBRARY nettle REQUIRED)
find_library(CRYPT_LIBRARY crypt REQUIRED)
plumbline_room(nodes_access DEPS nodes_base LIBS ${NETTLE_LIBRARY} ${CRYPT_LIBRARY})
