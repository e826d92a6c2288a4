find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME coverage_table
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/measure_test.py)
plumbline_release_only(coverage_table)
