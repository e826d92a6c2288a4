plumbline_room(sim_symbols DEPS sim_frames LIBS fmt::fmt)
target_link_libraries(sim_symbols PRIVATE dw elf)
