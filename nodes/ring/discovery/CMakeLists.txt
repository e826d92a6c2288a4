plumbline_room(nodes_discovery DEPS nodes_etcd nodes_ring_http LIBS nlohmann_json::nlohmann_json)
