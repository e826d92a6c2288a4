plumbline_room(nodes_quorum DEPS nodes_base)
