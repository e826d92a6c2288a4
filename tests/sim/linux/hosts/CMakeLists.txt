plumbline_tests(test_hosts DEPS sim_hosts)
plumbline_script(conformance $<TARGET_FILE:on_hosts> $<TARGET_FILE:conformance_cases>)
plumbline_script(machine $<TARGET_FILE:on_hosts>)
