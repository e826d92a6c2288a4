plumbline_script(ring PROGRAMS $<TARGET_FILE:ring>)
plumbline_script(discovery PROGRAMS $<TARGET_FILE:ring-monkey>)
plumbline_script(ring_mistakes PROGRAMS NAME ring_mistakes CASES FixedMembers WithDiscovery OneNode)
