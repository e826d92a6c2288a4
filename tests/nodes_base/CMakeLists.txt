plumbline_tests(test_nodes_base DEPS nodes_base
  LIBS rapidcheck rapidcheck_gtest nlohmann_json::nlohmann_json)
