find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME test_plants
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/weave_test.py
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(test_plants PROPERTIES LABELS tidy)
