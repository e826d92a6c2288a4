plumbline_tests(test_sim DEPS plumbline_sim LIBS rapidcheck rapidcheck_gtest)
