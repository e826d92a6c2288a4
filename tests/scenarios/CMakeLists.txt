plumbline_tests(test_scenarios
  DEPS scenarios_spec scenarios_nemesis scenarios_explain scenarios_system scenarios_crash_points
  LIBS nlohmann_json::nlohmann_json rapidcheck rapidcheck_gtest)

# One test for each suite, so that they run side by side.
set(scenarios ${plumbline_SOURCE_DIR}/scenarios)
file(GLOB folders CONFIGURE_DEPENDS ${scenarios}/suites/* ${scenarios}/regressions)
list(FILTER folders EXCLUDE REGEX "README.md$")
foreach(folder IN LISTS folders)
  cmake_path(GET folder FILENAME name)
  plumbline_script(judge $<TARGET_FILE:plumbline> ${folder} NAME suite_${name} ABOUT ${folder})
endforeach()
