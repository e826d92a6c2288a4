plumbline_room(nodes_cache DEPS nodes_base)
