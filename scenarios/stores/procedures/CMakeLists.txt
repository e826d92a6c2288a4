plumbline_room(scenarios_procedures
  DEPS scenarios_run scenarios_controller scenarios_ring nodes_startup nodes_diagnosis nodes_map
    nodes_discovery nodes_etcd_survey nodes_controller_survey nodes_map_survey
    nodes_partition_survey)
