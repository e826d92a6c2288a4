plumbline_room(scenarios_programs
  DEPS nodes_json scenarios_run scenarios_supervisor scenarios_failures
    plumbline_reports real_descriptors)
