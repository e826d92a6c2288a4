plumbline_preload(failing_accept)
plumbline_script(network PROGRAMS $<TARGET_FILE:failing_accept>)
