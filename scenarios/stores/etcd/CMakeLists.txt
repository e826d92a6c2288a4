add_subdirectory(referee)
plumbline_room(scenarios_mvcc
  DEPS scenarios_raft scenarios_system scenarios_workload scenarios_client checker_mvcc nodes_etcd
    network_http2 network_etcd network_etcd_lock network_etcd_admin network_http1
    nodes_gateway nodes_json scenarios_mvcc_referee)
