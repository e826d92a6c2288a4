plumbline_room(sim_inputs DEPS nodes_base)
