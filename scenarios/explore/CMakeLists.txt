plumbline_room(scenarios_explore DEPS scenarios_run scenarios_system scenarios_spec plumbline_sim
  plumbline_reports
  nodes_json)
