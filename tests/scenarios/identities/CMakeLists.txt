plumbline_tests(test_identities DEPS scenarios_failures plumbline_reports
  LIBS nlohmann_json::nlohmann_json)
