plumbline_tests(test_nodes_etcd
  DEPS nodes_etcd nodes_client plumbline_sim sim_tripwire sim_rocksdb real_meters
  LIBS rapidcheck rapidcheck_gtest ${CMAKE_DL_LIBS})
target_sources(test_nodes_etcd
  PRIVATE ${plumbline_SOURCE_DIR}/tests/network/http2/raw_client.cc
    ${plumbline_SOURCE_DIR}/tests/nodes/replica/cluster.cc)
if(TARGET test_nodes_etcd)
  set_target_properties(test_nodes_etcd PROPERTIES ENABLE_EXPORTS ON)
endif()
