plumbline_room(real_records DEPS nodes_base)
