plumbline_room(plumbline_sim DEPS nodes_base nodes_trace nodes_world nodes_fiber network_model
  sim_preemption)
add_subdirectory(stack)
add_subdirectory(tripwire)
add_subdirectory(rocksdb)
add_subdirectory(linux)
