plumbline_tests(test_nodes_partition
  DEPS nodes_partition nodes_client scenarios_partition scenarios_campaign scenarios_run
  sim_tripwire
    sim_rocksdb scenarios_model
  LIBS ${CMAKE_DL_LIBS})
target_sources(test_nodes_partition PRIVATE ${plumbline_SOURCE_DIR}/tests/nodes/replica/cluster.cc)
if(TARGET test_nodes_partition)
  set_target_properties(test_nodes_partition PROPERTIES ENABLE_EXPORTS ON)
endif()
