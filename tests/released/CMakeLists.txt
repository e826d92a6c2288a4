# Programs and data of released versions. They must compile, run and open unchanged.

find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_executable(released_client client.cc)
target_link_libraries(released_client PRIVATE plumbline_flags nodes_client real_asio)
add_executable(released_simulation simulation.cc)
target_link_libraries(released_simulation PRIVATE plumbline_flags sim nodes_fiber checker)
add_dependencies(released_client plumbd plumbctl)

add_test(NAME released
  COMMAND ${Python3_EXECUTABLE} -B released_test.py
    $<TARGET_FILE:plumbd> $<TARGET_FILE:plumbctl>
    $<TARGET_FILE:released_client> $<TARGET_FILE:released_simulation>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})

add_test(NAME released_data
  COMMAND ${Python3_EXECUTABLE} -B data_test.py $<TARGET_FILE_DIR:plumbctl>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(released_data)

add_executable(released_manual manual.cc)
target_link_libraries(released_manual PRIVATE nodes_partition nodes_partition_client nodes_raft
  nodes_replica scenarios_model plumbline::checker plumbline::testbed plumbline::embed
  plumkv::plumkv)
target_compile_options(released_manual PRIVATE -O0)
add_test(NAME released_manual COMMAND released_manual)

add_test(NAME released_interface
  COMMAND ${Python3_EXECUTABLE} -B interface_test.py ${plumbline_BINARY_DIR}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(released_interface PROPERTIES RESOURCE_LOCK install)
plumbline_release_only(released_manual released_interface PROGRAMS released_manual)
