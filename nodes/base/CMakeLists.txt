find_path(XXHASH_INCLUDE xxhash.h REQUIRED)
plumbline_room(nodes_base LIBS Boost::headers)
