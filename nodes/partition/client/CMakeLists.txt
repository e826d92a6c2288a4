plumbline_room(nodes_partition_client DEPS nodes_placement network_http2
  nodes_json)
