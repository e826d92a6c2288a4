plumbline_room(scenarios_raft
  DEPS scenarios_run scenarios_invariants scenarios_client scenarios_workload nodes_replica
    nodes_log network_wire plumbline_sim)
