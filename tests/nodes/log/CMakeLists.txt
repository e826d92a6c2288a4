plumbline_tests(test_nodes_log DEPS nodes_log nodes_fiber scenarios_invariants
  LIBS rapidcheck rapidcheck_gtest)

# The same for version 3 of the format. Its claims keep a copy of each short batch, so
# many_groups_test.cc has longer batches for the tests that need a record to be lost.
set(both_versions LogCrash.* LogProperty.* LogSingleFault.* ManySegments.* LogCorruption.*Sector*
  LogCorruption.WhatIsCut* LogCorruption.AHarmless* LogCorruption.Both* LogCorruption.Random*)
list(JOIN both_versions : both_versions)
plumbline_test(test_nodes_log_version_3 . $<TARGET_FILE:test_nodes_log>
  --gtest_filter=${both_versions})
set_tests_properties(test_nodes_log_version_3 PROPERTIES
  ENVIRONMENT "PLUMBLINE_LOG_MANY_GROUPS=1;PLUMBLINE_CASES=0.3")
