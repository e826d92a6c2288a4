plumbline_tests(test_nodes_mvcc
  DEPS nodes_mvcc nodes_etcd real_asio test_scripts LIBS rapidcheck rapidcheck_gtest)
