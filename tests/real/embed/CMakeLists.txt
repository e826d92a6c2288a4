plumbline_tests(test_embed DEPS real_embed)
