plumbline_room(sim_frames)
