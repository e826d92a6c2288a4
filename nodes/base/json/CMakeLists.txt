plumbline_room(nodes_json LIBS nlohmann_json::nlohmann_json)
