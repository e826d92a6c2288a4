plumbline_tests(test_reports DEPS plumbline_reports LIBS rapidcheck rapidcheck_gtest)
add_subdirectory(pages)
add_subdirectory(story)
