plumbline_tests(test_harness DEPS real_harness nodes_replica)
target_compile_definitions(test_harness PRIVATE PLUMBD="$<TARGET_FILE:plumbd>")
add_dependencies(test_harness plumbd)
plumbline_script(stores PROGRAMS Short)
