plumbline_room(nodes_watch DEPS nodes_base)
