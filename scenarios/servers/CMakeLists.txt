plumbline_room(scenarios_servers
  DEPS scenarios_hosts scenarios_programs scenarios_supervisor scenarios_run scenarios_explore
    real_harness)
