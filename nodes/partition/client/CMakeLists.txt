plumbline_room(nodes_partition_client DEPS nodes_placement network_http2
  LIBS nlohmann_json::nlohmann_json)
