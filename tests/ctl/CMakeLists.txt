find_package(Python3 REQUIRED COMPONENTS Interpreter)

# ctl_test(name script [arguments...]) adds the test ctl_NAME.
function(ctl_test name script)
  set(python ${Python3_EXECUTABLE})
  # These need packages of Debian's own Python: gRPC, Protobuf, YAML and a client of etcd.
  if(script MATCHES
      "^(answers|messages|partitions|partition_mistakes|etcd3|large_commands|tls_limits)$"
      OR script STREQUAL stateful_set)
    set(python /usr/bin/python3)
  endif()
  add_test(NAME ctl_${name}
    COMMAND ${python} -B ${script}_test.py $<TARGET_FILE_DIR:plumbctl> ${ARGN}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(ctl_${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

function(ctl_release_test name)
  ctl_test(${ARGV})
  plumbline_release_only(ctl_${name})
endfunction()

foreach(script ctl controller day etcdctl gateway partitions support tls)
  ctl_test(${script} ${script})
endforeach()
ctl_test(ring ring $<TARGET_FILE:ring>)
ctl_test(discovery discovery $<TARGET_FILE:ring-monkey>)

foreach(script accounts clients dkv etcd3 full_volume healing history identity long_commands
    maintenance members messages missing_files open_tables pages stores tls_limits)
  ctl_release_test(${script} ${script})
endforeach()
foreach(script defaults joining stateful_set typed_files)
  ctl_release_test(${script} ${script})
endforeach()
ctl_release_test(move move)
ctl_release_test(settings settings)
add_library(bad_disk MODULE bad_disk.cc)
target_link_libraries(bad_disk PRIVATE ${CMAKE_DL_LIBS})
ctl_release_test(alerts alerts $<TARGET_FILE:bad_disk>)
add_executable(test_settings_page settings_page_test.cc
  ${plumbline_SOURCE_DIR}/real/process/stores/etcd/etcd_settings.cc)
target_link_libraries(test_settings_page PRIVATE plumbline_flags GTest::gtest_main)
add_test(NAME test_settings_page COMMAND test_settings_page
  WORKING_DIRECTORY ${plumbline_SOURCE_DIR})
ctl_release_test(elections elections)
set_tests_properties(ctl_dkv PROPERTIES RESOURCE_LOCK install)
ctl_release_test(large_commands large_commands)

foreach(part FixedMembers WithDiscovery OneNode)
  ctl_release_test(ring_mistakes_${part} ring_mistakes ${part})
endforeach()
foreach(part LostMajority SoleMember Directories)
  ctl_release_test(recovery_${part} recovery ${part})
endforeach()
ctl_release_test(answers answers)
foreach(part Restarts ClientIds Restores)
  string(TOLOWER ${part} name)
  ctl_release_test(${name} restarts ${part})
endforeach()

# It needs npm, as the console does.
if(PLUMBLINE_CONSOLE)
  ctl_release_test(npm npm)
endif()

add_library(clock_ahead MODULE clock_ahead.cc)
target_link_libraries(clock_ahead PRIVATE ${CMAKE_DL_LIBS})
ctl_release_test(planner planner)
foreach(part Disks WaysOut Clocks)
  string(TOLOWER partition_${part} name)
  ctl_release_test(${name} partition_mistakes $<TARGET_FILE:clock_ahead> ${part})
endforeach()

# In network namespaces, if this user may create them.
add_library(failing_accept MODULE failing_accept.cc)
target_link_libraries(failing_accept PRIVATE ${CMAKE_DL_LIBS})
ctl_release_test(network network $<TARGET_FILE:failing_accept>)
