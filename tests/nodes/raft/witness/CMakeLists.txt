plumbline_tests(test_nodes_witness DEPS nodes_witness nodes_replica
  LIBS rapidcheck rapidcheck_gtest)
