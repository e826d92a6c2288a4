plumbline_script(evidence $<TARGET_FILE:plumbline> NAME harness_images)
