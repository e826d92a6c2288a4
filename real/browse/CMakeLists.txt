plumbline_room(real_browse
  DEPS nodes_controller nodes_etcd network_http1 nodes_json)
