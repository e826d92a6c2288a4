find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_executable(clock_reader clock_reader.cc)
target_link_libraries(clock_reader PRIVATE plumbline::testbed)
target_compile_options(clock_reader PRIVATE -g)

add_test(NAME testbed_examples
  COMMAND ${Python3_EXECUTABLE} -B examples_test.py
    $<TARGET_FILE:lock-service> $<TARGET_FILE:register> $<TARGET_FILE:clock_reader>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(testbed_examples PROGRAMS lock-service register clock_reader)

add_executable(chatter chatter.cc)
target_link_libraries(chatter PRIVATE plumbline::testbed)
add_test(NAME testbed_logs
  COMMAND ${Python3_EXECUTABLE} -B logs_test.py $<TARGET_FILE:chatter> $<TARGET_FILE:plumbline>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(testbed_logs PROGRAMS chatter)

add_test(NAME testbed_verdicts
  COMMAND ${Python3_EXECUTABLE} -B verdicts_test.py $<TARGET_FILE:register> $<TARGET_FILE:plumbline>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(testbed_verdicts)

add_test(NAME testbed_figures
  COMMAND ${Python3_EXECUTABLE} -B figures_test.py $<TARGET_FILE:plumbline>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(testbed_figures)

add_test(NAME testbed_explorer
  COMMAND ${Python3_EXECUTABLE} -B explorer_test.py $<TARGET_FILE:lock-service>
    $<TARGET_FILE:plumbline>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(testbed_explorer)

add_executable(dying_register dying_register.cc)
target_link_libraries(dying_register PRIVATE plumbline::testbed)
# The test expects exact lines.
target_compile_options(dying_register PRIVATE -O0 -g)
add_test(NAME testbed_deaths
  COMMAND ${Python3_EXECUTABLE} -B deaths_test.py $<TARGET_FILE:dying_register>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(testbed_deaths PROGRAMS dying_register)

add_executable(own_systems own_systems.cc)
target_link_libraries(own_systems PRIVATE plumbline::testbed)
add_test(NAME testbed_own_system
  COMMAND ${Python3_EXECUTABLE} -B own_system_test.py
    $<TARGET_FILE:tickets> $<TARGET_FILE:own_systems>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(testbed_own_system PROGRAMS tickets own_systems)
