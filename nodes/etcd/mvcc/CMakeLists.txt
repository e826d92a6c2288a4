plumbline_room(nodes_mvcc DEPS nodes_base nodes_machine)
