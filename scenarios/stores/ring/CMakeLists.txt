plumbline_room(scenarios_ring
  DEPS nodes_ring nodes_ring_http nodes_discovery network_http1 checker_history scenarios_cluster
    scenarios_client scenarios_workload scenarios_system scenarios_run scenarios_raft
  nodes_json)
