plumbline_script(preflight $<TARGET_FILE:plumbline> CASES Preflight Refusals)
