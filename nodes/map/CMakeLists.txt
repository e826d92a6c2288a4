plumbline_room(nodes_map DEPS nodes_replica)
