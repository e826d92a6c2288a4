plumbline_room(real_harness
  DEPS real_asio scenarios_cluster scenarios_spec scenarios_client scenarios_workload scenarios_system scenarios_nemesis
    scenarios_run plumbline_checker)
