plumbline_room(scenarios_explore DEPS scenarios_run scenarios_system scenarios_spec plumbline_sim
  plumbline_reports
  LIBS nlohmann_json::nlohmann_json)
