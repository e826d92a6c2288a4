# The figures of real verdicts, so these tests also need the checkers.
plumbline_tests(test_reports_figures DEPS plumbline_reports plumbline_checker checker_test_support)
target_sources(test_reports_figures PRIVATE ../markup_check.cc ../../checker/txn/notation.cc
  ../../checker/txn/entangled_pairs.cc)
