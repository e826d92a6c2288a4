plumbline_room(scenarios_launch DEPS nodes_base real_asio scenarios_cluster sim_descriptors
  sim_inputs)
