plumbline_room(real_inputs DEPS nodes_base)
