plumbline_room(real_browse
  DEPS nodes_controller nodes_etcd nodes_client nodes_partition nodes_ring_http network_http1
    nodes_json)
