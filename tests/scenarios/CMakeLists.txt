plumbline_tests(test_scenarios
  DEPS scenarios_spec scenarios_nemesis scenarios_explore scenarios_system
  LIBS nlohmann_json::nlohmann_json rapidcheck rapidcheck_gtest)

# One test for each suite, so that they run side by side.
set(suites ${plumbline_SOURCE_DIR}/scenarios/suites)
file(GLOB names CONFIGURE_DEPENDS RELATIVE ${suites} ${suites}/*)
list(REMOVE_ITEM names README.md)
foreach(name IN LISTS names)
  plumbline_script(judge $<TARGET_FILE:plumbline> ${suites}/${name} NAME suite_${name})
endforeach()
plumbline_script(judge $<TARGET_FILE:plumbline> ${suites}/../regressions NAME regressions)
