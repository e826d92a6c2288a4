plumbline_room(scenarios_map
  DEPS scenarios_raft scenarios_system scenarios_workload scenarios_client nodes_client nodes_map
    nodes_salvage)
