plumbline_room(scenarios_raft
  DEPS scenarios_run scenarios_invariants scenarios_client scenarios_workload nodes_replica
    nodes_backup nodes_log nodes_storage network_wire network_http1 network_http2 network_grpc
    plumbline_sim)
