plumbline_script(untested $<TARGET_FILE:plumbline> NAME harness_untested CASES Short Interrupt Long)
