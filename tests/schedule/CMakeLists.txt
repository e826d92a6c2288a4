# How ctest runs all tests: their time limit, their order, and the label `processes`.

# The limit only ends a test that hangs.
set(seconds_max 1200)

# The tests in and below these folders start servers or browsers, or wait in real time.
set(with_processes bench console ctl embed embed_partition front grpcio harness packaging real
  released reports/pages sdk)
list(JOIN with_processes | with_processes)

# In a new build ctest knows no durations, and a long test that starts last leaves cores idle.
# Testing/Temporary/CTestCostData.txt has the durations after a run.
set(longest_first
  testbed_explorer ctl_full_volume test_nodes_log test_nodes_storage ctl_long_commands
  test_nodes_controller check_pages_in_a_browser packaging_recipes ctl_missing_files test_nodes_etcd
  ctl_alerts ctl_move
  ctl_healing test_nodes_log_version_3 ctl_tls ctl_etcdctl test_scenarios_run ctl_open_tables
  ctl_accounts test_checker_mvcc released_data consumers_installed console_browser test_nodes_ring
  ctl_gateway released_interface tidy_banned_calls test_scenarios_model test_reports
  test_nodes_partition test_checker_guarantees ctl_partitions ctl_npm ctl_identity console_access)

# Before version 3.28, CMake cannot set properties of a test in another folder. ctest can.
set(script "")
set(folders ${plumbline_SOURCE_DIR}/tests)
while(folders)
  list(POP_FRONT folders folder)
  get_directory_property(children DIRECTORY ${folder} SUBDIRECTORIES)
  list(APPEND folders ${children})
  get_directory_property(tests DIRECTORY ${folder} TESTS)
  file(RELATIVE_PATH path ${plumbline_SOURCE_DIR}/tests ${folder})
  foreach(test IN LISTS tests)
    set(properties "TIMEOUT ${seconds_max}")
    if(path MATCHES "^(${with_processes})(/|$)")
      string(APPEND properties " LABELS processes") # ctest keeps the other labels
    endif()
    list(FIND longest_first ${test} rank)
    if(rank GREATER -1)
      math(EXPR cost "500 - ${rank}")
      string(APPEND properties " COST ${cost}")
    endif()
    if(NOT path STREQUAL "fuzz") # a fuzzer runs for as long as the build asks
      string(APPEND script "set_tests_properties(${test} PROPERTIES ${properties})\n")
    endif()
  endforeach()
endwhile()
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/properties.cmake "${script}")
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/properties.cmake)
