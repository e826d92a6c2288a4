plumbline_script(clauses $<TARGET_FILE:plumbline>)
plumbline_script(commands $<TARGET_FILE:plumbline> CASES Commands Help Long)
plumbline_script(mistakes $<TARGET_FILE:plumbline>)
plumbline_script(workloads $<TARGET_FILE:plumbline> CASES Short Long)
