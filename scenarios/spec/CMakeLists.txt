plumbline_room(scenarios_spec DEPS nodes_base nodes_json)
