file(GLOB sources CONFIGURE_DEPENDS *.cc)
# Nothing else needs libfuse, so only the tests below build this program.
add_executable(crash_oracle EXCLUDE_FROM_ALL ${sources})
target_link_libraries(crash_oracle PRIVATE sim_hosts scenarios_processes fmt::fmt fuse3)
plumbline_test(file_systems . $<TARGET_FILE:crash_oracle> --sequences 10 --failing 5)
plumbline_test(file_systems_Long . $<TARGET_FILE:crash_oracle> --sequences 500 --failing 200)
