plumbline_room(sim_records DEPS nodes_base)
