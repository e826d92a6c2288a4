plumbline_tests(test_supervisor DEPS scenarios_supervisor)
plumbline_script(tracing $<TARGET_FILE:supervise>)
plumbline_script(conformance $<TARGET_FILE:supervise> $<TARGET_FILE:conformance_cases>)
