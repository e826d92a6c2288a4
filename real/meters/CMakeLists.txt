plumbline_room(real_meters DEPS nodes_front)
