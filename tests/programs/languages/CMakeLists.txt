plumbline_script(languages $<TARGET_FILE:plumbline> $<TARGET_FILE:threaded_node> CASES Short Long)
plumbline_script(timing $<TARGET_FILE:plumbline> CASES Short Machine Long)
