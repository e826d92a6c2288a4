plumbline_room(nodes_ring_http DEPS nodes_ring network_http1 LIBS nlohmann_json::nlohmann_json)
