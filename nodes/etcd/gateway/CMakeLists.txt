plumbline_room(nodes_gateway
  DEPS network_http1 network_http2 network_etcd_descriptors nodes_origin
  LIBS nlohmann_json::nlohmann_json)
