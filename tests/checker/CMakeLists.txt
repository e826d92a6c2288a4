plumbline_tests(test_checker DEPS plumbline_checker checker_test_support)
if(TARGET plumbline)
  plumbline_script(user_histories $<TARGET_FILE:plumbline>)
endif()
