plumbline_tests(test_nodes_controller
  DEPS nodes_controller nodes_client scenarios_controller scenarios_campaign scenarios_run
    plumbline_sim
    sim_tripwire sim_rocksdb
  LIBS ${CMAKE_DL_LIBS})
if(TARGET test_nodes_controller)
  target_sources(test_nodes_controller PRIVATE
    ${plumbline_SOURCE_DIR}/tests/nodes/replica/cluster.cc)
  set_target_properties(test_nodes_controller PROPERTIES ENABLE_EXPORTS ON)
endif()
