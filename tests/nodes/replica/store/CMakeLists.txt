plumbline_tests(test_nodes_store DEPS nodes_map nodes_client nodes_controller nodes_discovery
  nodes_etcd nodes_partition plumbline_sim)
target_sources(test_nodes_store PRIVATE ${plumbline_SOURCE_DIR}/tests/nodes/replica/cluster.cc)
