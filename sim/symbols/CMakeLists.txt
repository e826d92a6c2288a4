plumbline_room(sim_symbols)
target_link_libraries(sim_symbols PRIVATE dw)
