plumbline_script(common_images $<TARGET_FILE:plumbline> CASES Short Long)
