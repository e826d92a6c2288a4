plumbline_room(nodes_cache_client
  DEPS nodes_base nodes_world nodes_fiber nodes_cache network_http1
  nodes_json)
