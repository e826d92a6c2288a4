# Whole clusters in real time.
plumbline_tests(test_harness_slow DEPS scenarios_processes scenarios_map)
target_compile_definitions(test_harness_slow PRIVATE
  PLUMBD="$<TARGET_FILE:plumbd>" COUNTERD="$<TARGET_FILE:counterd>")
add_dependencies(test_harness_slow plumbd counterd)
