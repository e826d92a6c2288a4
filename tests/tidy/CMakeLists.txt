# Checks of the tree's own rules. readme_test.py also runs the program that was built.

find_package(Python3 REQUIRED COMPONENTS Interpreter)

foreach(check dependencies banned_calls style requirements wording lint)
  add_test(NAME tidy_${check}
    COMMAND ${Python3_EXECUTABLE} -B ${check}_test.py
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(tidy_${check} PROPERTIES LABELS tidy)
endforeach()

set(with_plants "")
if(PLUMBLINE_PLANTS)
  set(with_plants plants)
endif()
add_test(NAME tidy_readme
  COMMAND ${Python3_EXECUTABLE} -B readme_test.py $<TARGET_FILE:plumbline> ${with_plants}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(tidy_readme PROPERTIES LABELS tidy)
