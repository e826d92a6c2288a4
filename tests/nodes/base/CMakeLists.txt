plumbline_tests(test_nodes_base DEPS nodes_base nodes_json
  LIBS rapidcheck rapidcheck_gtest nlohmann_json::nlohmann_json)
