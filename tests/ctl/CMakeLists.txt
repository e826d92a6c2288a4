find_package(Python3 REQUIRED COMPONENTS Interpreter)

foreach(check ctl clients controller dkv identity etcdctl history members pages tls)
  add_test(NAME ctl_${check}
    COMMAND ${Python3_EXECUTABLE} -B ${check}_test.py $<TARGET_FILE_DIR:plumbctl>
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(ctl_${check} PROPERTIES TIMEOUT 300)
endforeach()

set_tests_properties(ctl_dkv PROPERTIES RESOURCE_LOCK install)

add_test(NAME ctl_long_commands
  COMMAND ${Python3_EXECUTABLE} -B long_commands_test.py $<TARGET_FILE_DIR:plumbctl>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ctl_long_commands PROPERTIES TIMEOUT 600)
plumbline_release_only(ctl_long_commands)

add_test(NAME ctl_accounts
  COMMAND ${Python3_EXECUTABLE} -B accounts_test.py $<TARGET_FILE_DIR:plumbctl>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ctl_accounts PROPERTIES TIMEOUT 300)
plumbline_release_only(ctl_accounts)

# They need packages of Debian's own Python: gRPC, Protobuf and a client of etcd.
foreach(check messages partitions etcd3 tls_limits)
  add_test(NAME ctl_${check}
    COMMAND /usr/bin/python3 -B ${check}_test.py $<TARGET_FILE_DIR:plumbctl>
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(ctl_${check} PROPERTIES TIMEOUT 300)
endforeach()

add_test(NAME ctl_ring
  COMMAND ${Python3_EXECUTABLE} -B ring_test.py $<TARGET_FILE_DIR:plumbctl> $<TARGET_FILE:ring>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME ctl_discovery
  COMMAND ${Python3_EXECUTABLE} -B discovery_test.py
    $<TARGET_FILE_DIR:plumbctl> $<TARGET_FILE:ring-monkey>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ctl_ring ctl_discovery PROPERTIES TIMEOUT 300)
foreach(part FixedMembers WithDiscovery OneNode)
  add_test(NAME ctl_ring_mistakes_${part}
    COMMAND ${Python3_EXECUTABLE} -B ring_mistakes_test.py $<TARGET_FILE_DIR:plumbctl> ${part}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(ctl_ring_mistakes_${part} PROPERTIES TIMEOUT 300)
  plumbline_release_only(ctl_ring_mistakes_${part})
endforeach()

add_test(NAME ctl_maintenance
  COMMAND ${Python3_EXECUTABLE} -B maintenance_test.py $<TARGET_FILE_DIR:plumbctl>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ctl_maintenance PROPERTIES TIMEOUT 300)
plumbline_release_only(ctl_maintenance)

foreach(cases Restarts ClientIds Restores)
  string(TOLOWER ctl_${cases} name)
  add_test(NAME ${name}
    COMMAND ${Python3_EXECUTABLE} -B restarts_test.py $<TARGET_FILE_DIR:plumbctl> ${cases}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES TIMEOUT 300)
  plumbline_release_only(${name})
endforeach()

foreach(part LostMajority SoleMember Directories)
  add_test(NAME ctl_recovery_${part}
    COMMAND ${Python3_EXECUTABLE} -B recovery_test.py $<TARGET_FILE_DIR:plumbctl> ${part}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(ctl_recovery_${part} PROPERTIES TIMEOUT 300)
  plumbline_release_only(ctl_recovery_${part})
endforeach()

add_test(NAME ctl_stores
  COMMAND ${Python3_EXECUTABLE} -B stores_test.py $<TARGET_FILE_DIR:plumbctl>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ctl_stores PROPERTIES TIMEOUT 300)
plumbline_release_only(ctl_stores)

add_test(NAME ctl_gateway
  COMMAND ${Python3_EXECUTABLE} -B gateway_test.py $<TARGET_FILE_DIR:plumbctl>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ctl_gateway PROPERTIES TIMEOUT 300)

foreach(check missing_files full_volume open_tables)
  add_test(NAME ctl_${check}
    COMMAND ${Python3_EXECUTABLE} -B ${check}_test.py $<TARGET_FILE_DIR:plumbctl>
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(ctl_${check} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77)
  plumbline_release_only(ctl_${check})
endforeach()

# It needs npm, as the console does.
if(PLUMBLINE_CONSOLE)
  add_test(NAME ctl_npm
    COMMAND ${Python3_EXECUTABLE} -B npm_test.py $<TARGET_FILE_DIR:plumbctl>
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(ctl_npm PROPERTIES TIMEOUT 300)
  plumbline_release_only(ctl_npm)
endif()

add_library(clock_ahead MODULE clock_ahead.cc)
target_link_libraries(clock_ahead PRIVATE ${CMAKE_DL_LIBS})
foreach(part Disks WaysOut Clocks)
  string(TOLOWER ctl_partition_${part} name)
  add_test(NAME ${name}
    COMMAND /usr/bin/python3 -B partition_mistakes_test.py
      $<TARGET_FILE_DIR:plumbctl> $<TARGET_FILE:clock_ahead> ${part}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES TIMEOUT 300)
  plumbline_release_only(${name})
endforeach()

# In network namespaces, if this user may create them.
add_library(failing_accept MODULE failing_accept.cc)
target_link_libraries(failing_accept PRIVATE ${CMAKE_DL_LIBS})
add_test(NAME ctl_network
  COMMAND ${Python3_EXECUTABLE} -B network_test.py
    $<TARGET_FILE_DIR:plumbctl> $<TARGET_FILE:failing_accept>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ctl_network PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)

plumbline_release_only(ctl_clients ctl_dkv ctl_etcd3 ctl_history ctl_identity ctl_messages
  ctl_members ctl_network ctl_pages ctl_tls_limits)

add_test(NAME ctl_healing
  COMMAND ${Python3_EXECUTABLE} -B healing_test.py $<TARGET_FILE_DIR:plumbctl>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(ctl_healing PROPERTIES TIMEOUT 600)
plumbline_release_only(ctl_healing)
