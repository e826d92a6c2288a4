plumbline_room(sim_symbols LIBS fmt::fmt)
target_link_libraries(sim_symbols PRIVATE dw)
