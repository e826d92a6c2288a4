plumbline_room(scenarios_servers
  DEPS scenarios_hosts scenarios_programs scenarios_supervisor scenarios_run scenarios_explore
    scenarios_assertions scenarios_crash_points real_harness scenarios_compose
    scenarios_test_results)
