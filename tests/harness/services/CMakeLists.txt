plumbline_script(services $<TARGET_FILE:plumbline> NAME harness_services
  CASES Scripts Compose Example Long)
