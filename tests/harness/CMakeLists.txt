plumbline_tests(test_harness DEPS real_harness nodes_replica)
target_compile_definitions(test_harness PRIVATE PLUMBD="$<TARGET_FILE:plumbd>")
add_dependencies(test_harness plumbd)
add_subdirectory(counterd)
add_subdirectory(slow)

# These need root and loop devices, and are listed as skipped without them.
function(hosts_test script)
  add_test(NAME harness_${script}
    COMMAND ${Python3_EXECUTABLE} -B ${script}_test.py $<TARGET_FILE_DIR:plumbline> ${ARGN}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(harness_${script} PROPERTIES SKIP_RETURN_CODE 77)
  plumbline_release_only(harness_${script})
endfunction()
find_package(Python3 REQUIRED COMPONENTS Interpreter)
hosts_test(hosts)
hosts_test(servers)
hosts_test(stores Short)
