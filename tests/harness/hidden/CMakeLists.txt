plumbline_script(hidden $<TARGET_FILE:plumbline> NAME harness_hidden
  CASES Signals Catalogs Records Modes Results Real)
