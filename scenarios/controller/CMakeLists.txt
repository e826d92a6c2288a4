plumbline_room(scenarios_controller
  DEPS scenarios_raft scenarios_system scenarios_workload scenarios_client checker_history
    checker_namespaces nodes_controller nodes_cache_client network_http1
  nodes_json)
