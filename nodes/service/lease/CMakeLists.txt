plumbline_room(nodes_lease DEPS nodes_base)
