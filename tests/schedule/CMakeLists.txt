# When and how each test runs (../README.md). Each list has patterns for whole names of tests.

# A test has the label of the first of these tiers that matches.
set(tiers release tidy first more)
set(release .*_from_source sweep harness_gallery_.* harness_verdicts_All .*_Long
  # These are slow, and mostly repeat what the tests after each # show.
  .*_bench # test_bench_load
  bin_checkouts_Servers # bin_checkouts_Nodes, harness_findings_Replays
  check_pages_in_a_browser # test_reports, diagram_in_a_browser
  console_connections # console_current, front_tls, front_web
  etcd_long_commands # etcd_etcdctl
  front_patience_LongLink # front_patience_SlowDisk
  harness_one_line_OwnWorkload # the other cases of harness_one_line, harness_scripts
  harness_published_Short # crash_points_commands_Bugs
  harness_services_Example # harness_tutorials_Short, harness_services_Compose, common_images_Short
  harness_shrinks_Cuts # harness_shrinks_Why
  harness_simulated_Plumbd # the other cases of harness_simulated
  harness_servers # harness_scripts, harness_verdicts_Some
  harness_worlds_Bugs # harness_verdicts_Some, and the other cases of harness_worlds
  operating_emptying_Short # operating_full_store, suite_full-disks
  operating_equal_volumes_Short # operating_full_store, suite_full-disks
  operating_full_volume partition_small_volumes # operating_full_store, suite_full-disks
  operating_missing_files # suite_missing-files
  operating_healing # operating_bootstrap, suite_mistakes
  "operating_(one_store|strangers)_(Controller|Partitions)" # the same tests of the other stores
  "operating_(default_start|new_cluster|new_identity)_(Controller|Partitions)" # the same
  operating_recipes_JoinTo # operating_recipes_Grown
  packaging_any_language # bin_workloads_Short, packaging_nights
  packaging_recipes # packaging_nights
  plumbctl_silence_Named # the other cases of plumbctl_silence
  testbed_explorer # test_scenarios, testbed_daily
  tiny_stores_crashes_Points # crash_points_commands_Bugs, tiny_stores_crashes_AtCalls
  tiny_stores_faults # harness_one_line_Faults
  tiny_stores_races_Short # races_Short, stacks_races_Short
  tiny_stores_bugs_Short) # harness_verdicts_Some, and the other tests of tiny_stores
set(tidy "tidy_(banned_calls|dependencies|.*_tables|requirements|style|wording)" test_plants)
set(first test_.* unsent_requests nodes_storage_.* suite_.*
  "released(_data_Sixth)?" operating_day)
set(more .*)

# These run again under the sanitizers for addresses and undefined behaviour. Seeds and fuzzers
# execute the checkers, the reports and the testbed there.
set(sanitized test_.* fuzz_.* console_interface controller
  "suite_(backups|default|everything)"
  etcd_etcdctl etcd_gateway front_tls grpcio operating_day partition_partitions plumbctl_ctl
  released ring ring_discovery sdk tools_support)
set(sanitized_except "test_(checker|reports).*" "test_scenarios(_defaults|_model|_run)?"
  test_harness_slow test_nodes_log_version_3 test_plants)
# CI has time only for those that need no store, and the release tier runs all.
set(sanitized_in_ci "test_nodes_(base|fiber)" "test_network_http[12]" "fuzz_(http[12]|text)")
# These run under ThreadSanitizer.
set(threads test_real test_embed.* test_nodes_storage operating_day front_threads front_tls
  etcd_etcdctl etcd_gateway controller)
set(fuzz fuzz_.*)
# This runs with the programs of clang. `./dev test builds` compares its seeds.
set(clang operating_day)

# These start servers or browsers, and wait for most of their time.
set(processes .*_in_a_browser controller released released_data_.* sdk grpcio ring .*_bench
  "(console|etcd|front|harness|operating|partition|plumbctl|ring)_.*"
  "test_(bench_load|embed.*|harness.*|real|scenarios_processes)")
# These run several clusters at a time, or move hundreds of megabytes. Each needs a whole core.
set(busy harness_gallery_.* harness_verdicts_All "(harness|operating)_.*_Long"
  operating_equal_volumes_Short)
# A cluster that is starved elects all the time, so these have the machine for themselves.
set(serial test_harness_slow .*_bench)
# Two installations at a time would write the same files of the build.
set(installs packaging_.* consumers_.* etcd_dkv)

# In a new build ctest knows no durations, and a long test that starts last leaves cores idle.
set(long "test_nodes_(etcd|log|storage)" released_data_.* operating_day testbed_explorer tidy_readme
  "operating_(alerts|bootstrap|full_.*|healing|last_copy|missing_files|one_store_.*)"
  "etcd_(long_commands|move)" harness_servers
  packaging_recipes check_pages_in_a_browser suite_everything)

function(is_in out test)
  list(JOIN ARGN | pattern)
  string(REGEX MATCH "^(${pattern}|-)$" found ${test})
  set(${out} ${found} PARENT_SCOPE)
endfunction()

function(labels_of out test)
  foreach(tier IN LISTS tiers)
    is_in(matches ${test} ${${tier}})
    if(matches)
      set(labels ${tier})
      break()
    endif()
  endforeach()
  foreach(label sanitized sanitized_in_ci threads fuzz clang processes busy serial installs
      long)
    is_in(matches ${test} ${${label}})
    is_in(is_excepted ${test} ${${label}_except})
    if(matches AND NOT is_excepted)
      list(APPEND labels ${label})
    endif()
  endforeach()
  set(${out} ${labels} PARENT_SCOPE)
endfunction()

# ctest reads this script, and so sets the properties of the tests of all folders.
set(script "")
set(catalog "") # for tools/tiers
get_property(tests GLOBAL PROPERTY plumbline_tests)
get_property(files GLOBAL PROPERTY plumbline_test_files)
foreach(test file IN ZIP_LISTS tests files)
  labels_of(labels ${test})
  string(APPEND script "set_tests_properties(${test} PROPERTIES LABELS \"${labels}\""
    " SKIP_RETURN_CODE 77 ENVIRONMENT_MODIFICATION"
    " \"PYTHONPATH=set:${plumbline_SOURCE_DIR}:${plumbline_SOURCE_DIR}/tests"
    ";PLUMBLINE_EXPLAIN=set:0\"") # a test that wants explanations asks for them
  if("release" IN_LIST labels)
    string(APPEND script " TIMEOUT 7200")
  elseif(NOT "fuzz" IN_LIST labels) # a fuzzer runs for as long as the build asks
    string(APPEND script " TIMEOUT 1200") # this only ends a test that hangs
  endif()
  if("busy" IN_LIST labels)
    string(APPEND script " PROCESSORS 3") # the places for each core in tools/tiers/runner.py
  elseif(NOT "processes" IN_LIST labels)
    string(APPEND script " PROCESSORS 2")
  endif()
  if("serial" IN_LIST labels)
    string(APPEND script " RUN_SERIAL ON")
  endif()
  if("installs" IN_LIST labels)
    string(APPEND script " RESOURCE_LOCK install")
  endif()
  if("long" IN_LIST labels)
    string(APPEND script " COST 500")
  endif()
  string(APPEND script ")\n")
  get_property(targets GLOBAL PROPERTY "targets of ${test}")
  string(APPEND catalog "${test}\t${file}\t${labels}\t${targets}\n")
endforeach()
file(WRITE ${plumbline_BINARY_DIR}/tests.tsv "${catalog}")
file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/properties.cmake "${script}")
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/properties.cmake)
