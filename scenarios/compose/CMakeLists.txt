plumbline_room(scenarios_compose
  DEPS real_command_line real_harness real_images real_inputs nodes_json)
