plumbline_tests(test_nodes_replica DEPS nodes_replica nodes_client plumbline_sim LIBS rapidcheck
  rapidcheck_gtest)
