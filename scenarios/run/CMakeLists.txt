plumbline_room(scenarios_run
  DEPS scenarios_spec scenarios_cluster scenarios_client scenarios_workload scenarios_system
    scenarios_nemesis nodes_directory plumbline_sim plumbline_checker
  nodes_json sim_inputs)
