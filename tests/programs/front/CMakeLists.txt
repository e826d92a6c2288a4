plumbline_preload(failing_accept)
plumbline_script(network PROGRAMS $<TARGET_FILE:failing_accept>)
plumbline_preload(slow_syncs)
plumbline_script(patience PROGRAMS $<TARGET_FILE:slow_syncs> CASES SlowDisk LongLink)
