# Whole clusters in real time: too slow for sanitizers, whose runs leave out the label.
plumbline_tests(test_harness_slow DEPS real_harness scenarios_map)
target_compile_definitions(test_harness_slow PRIVATE
  PLUMBD="$<TARGET_FILE:plumbd>" COUNTERD="$<TARGET_FILE:counterd>")
add_dependencies(test_harness_slow plumbd counterd)
plumbline_release_only(test_harness_slow PROGRAMS test_harness_slow counterd)
# They need a machine for themselves: a cluster that is starved elects all the time.
set_property(TEST test_harness_slow APPEND PROPERTY LABELS slow)
set_tests_properties(test_harness_slow PROPERTIES RUN_SERIAL TRUE)
