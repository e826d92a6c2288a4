plumbline_tests(test_real_tls DEPS real_tls)
