plumbline_script(evidence $<TARGET_FILE:plumbline> NAME harness_images)
plumbline_script(volumes $<TARGET_FILE:plumbline> NAME harness_volumes)
plumbline_script(workflow $<TARGET_FILE:plumbline> NAME harness_workflow)
