plumbline_script(services $<TARGET_FILE:plumbline> NAME harness_services
  CASES Scripts Compose Example Long)
plumbline_script(deployment $<TARGET_FILE:plumbline> NAME harness_deployment CASES Names Faults)
plumbline_script(containers $<TARGET_FILE:plumbline> NAME harness_containers
  CASES Containers Memory)
