plumbline_tests(test_network_http2 DEPS network_http2 plumbline_sim LIBS rapidcheck
  rapidcheck_gtest)
