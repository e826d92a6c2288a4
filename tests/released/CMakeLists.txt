# Programs and data of released versions. They must compile, run and open unchanged.

add_executable(released_client client.cc)
target_link_libraries(released_client PRIVATE plumbline_flags nodes_client real_asio)
add_executable(released_simulation simulation.cc)
target_link_libraries(released_simulation PRIVATE plumbline_flags sim nodes_fiber checker)
plumbline_script(released $<TARGET_FILE:plumbd> $<TARGET_FILE:plumbctl>
  $<TARGET_FILE:released_client> $<TARGET_FILE:released_simulation>)

add_executable(released_manual manual.cc)
target_link_libraries(released_manual PRIVATE nodes_partition nodes_partition_client nodes_raft
  nodes_replica scenarios_model plumbline::checker plumbline::testbed plumbline::embed
  plumkv::plumkv)
target_compile_options(released_manual PRIVATE -O0)
plumbline_test(released_manual manual.cc $<TARGET_FILE:released_manual>)

plumbline_script(interface BUILD)
plumbline_script(data PROGRAMS CASES Second Third Fourth Fifth Sixth)
