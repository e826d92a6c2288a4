plumbline_tests(test_supervisor DEPS sim_linux)
plumbline_script(tracing $<TARGET_FILE:supervise>)
plumbline_script(conformance $<TARGET_FILE:supervise> $<TARGET_FILE:conformance_cases>)
if(SECCOMP_INCLUDE)
  plumbline_script(spin $<TARGET_FILE:supervise> $<TARGET_FILE:spinner>)
  plumbline_script(call_table $<TARGET_FILE:print_calls> $<TARGET_FILE:supervise>
    $<TARGET_FILE:on_hosts> ${CMAKE_CXX_COMPILER})
  plumbline_script(fixed_machine $<TARGET_FILE:supervise> $<TARGET_FILE:on_hosts>
    ${CMAKE_CXX_COMPILER})
endif()
