plumbline_room(sim_stack DEPS sim_symbols LIBS ${CMAKE_DL_LIBS})
