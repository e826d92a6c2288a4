plumbline_tests(test_network_http1 DEPS network_http1 plumbline_sim LIBS rapidcheck
  rapidcheck_gtest)
