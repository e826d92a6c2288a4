plumbline_tests(test_hosts DEPS scenarios_hosts)
plumbline_script(conformance $<TARGET_FILE:on_hosts> $<TARGET_FILE:conformance_cases>)
plumbline_script(machine $<TARGET_FILE:on_hosts>)
