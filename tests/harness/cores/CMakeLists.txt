plumbline_script(preflight $<TARGET_FILE:plumbline> CASES Preflight Refusals)
plumbline_script(cores $<TARGET_FILE:plumbline> CASES Cores Crashes Exec Long)
