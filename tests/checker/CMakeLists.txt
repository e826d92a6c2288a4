add_subdirectory(support)
plumbline_tests(test_checker DEPS plumbline_checker checker_test_support)
foreach(room formats txn mvcc guarantees models explain mutations)
  add_subdirectory(${room})
endforeach()
if(TARGET plumbline)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME checker_user_histories
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/user_histories_test.py
      $<TARGET_FILE:plumbline>)
  plumbline_release_only(checker_user_histories)
endif()
