plumbline_tests(test_nodes_front DEPS nodes_map nodes_client plumbline_sim)
target_sources(test_nodes_front PRIVATE ${plumbline_SOURCE_DIR}/tests/nodes/replica/cluster.cc)
