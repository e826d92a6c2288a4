plumbline_tests(test_nodes_ring
  DEPS nodes_hash_ring nodes_quorum plumbline_checker scenarios_ring scenarios_campaign
  scenarios_run
    scenarios_model sim_tripwire sim_rocksdb
  LIBS ${CMAKE_DL_LIBS})
if(TARGET test_nodes_ring)
  set_target_properties(test_nodes_ring PROPERTIES ENABLE_EXPORTS ON)
endif()
