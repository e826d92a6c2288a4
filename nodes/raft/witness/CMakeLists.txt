plumbline_room(nodes_witness DEPS nodes_base nodes_raft)
