plumbline_room(scenarios_repairs
  DEPS scenarios_raft scenarios_workload nodes_client nodes_partition_client network_etcd
    network_http1 network_http2 nodes_json)
