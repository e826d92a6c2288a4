# How a folder of tests/ adds its tests. tests/schedule decides when they run.

# plumbline_test(name file command... [NEEDS target...]): runs in the folder of `file`, so that
# testdata/ is found by a relative path. `./dev test PATH` selects it by `file`, which may be the
# folder itself, and builds the targets that the command or NEEDS names.
function(plumbline_test name file)
  cmake_parse_arguments(T "" "" "NEEDS" ${ARGN})
  get_filename_component(file ${file} ABSOLUTE)
  set(folder ${file})
  if(NOT IS_DIRECTORY ${file})
    cmake_path(GET file PARENT_PATH folder)
  endif()
  add_test(NAME ${name} COMMAND ${T_UNPARSED_ARGUMENTS} WORKING_DIRECTORY ${folder})
  string(REGEX MATCHALL "<TARGET_[A-Z_]+:[^>]+" targets "${T_UNPARSED_ARGUMENTS}")
  list(TRANSFORM targets REPLACE ".*:" "")
  file(RELATIVE_PATH path ${plumbline_SOURCE_DIR} ${file})
  set_property(GLOBAL APPEND PROPERTY plumbline_tests ${name})
  set_property(GLOBAL APPEND PROPERTY plumbline_test_files ${path})
  set_property(GLOBAL PROPERTY "targets of ${name}" ${targets} ${T_NEEDS})
endfunction()

# plumbline_tests(name [DEPS room...] [LIBS target...]): all sources of the current folder as one
# program, which is one test.
function(plumbline_tests name)
  cmake_parse_arguments(T "" "" "DEPS;LIBS" ${ARGN})
  file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  if(NOT sources)
    return()
  endif()
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE plumbline_flags ${T_DEPS} ${T_LIBS} GTest::gtest_main
    GTest::gmock)
  # No optimisation, unlike what is tested: that would take a third of the build.
  target_compile_options(${name} PRIVATE -O0)
  set_target_properties(${name} PROPERTIES PLUMBLINE_TEST ON)
  plumbline_test(${name} . $<TARGET_FILE:${name}>)
endfunction()

# plumbline_script(stem argument... [NAME name] [CASES case...] [NEEDS target...] [ABOUT path]):
# the test FOLDER_STEM of STEM_test.py, or FOLDER_STEM_CASE for each case. The argument PROGRAMS
# stands for the folder of the three programs, and BUILD for a build that can be installed.
# `./dev test PATH` selects it by the script, or by ABOUT.
function(plumbline_script stem)
  cmake_parse_arguments(T "" "NAME;ABOUT" "CASES;NEEDS" ${ARGN})
  get_filename_component(script ${stem}_test.py ABSOLUTE)
  string(REGEX MATCH "([^/]+)/([^/]+)_test.py$" name ${script})
  if(T_NAME)
    set(name ${T_NAME})
  elseif(CMAKE_MATCH_1 STREQUAL CMAKE_MATCH_2)
    set(name ${CMAKE_MATCH_1})
  else()
    set(name ${CMAKE_MATCH_1}_${CMAKE_MATCH_2})
  endif()
  set_property(GLOBAL APPEND PROPERTY plumbline_scripts ${script})
  if(NOT T_ABOUT)
    set(T_ABOUT ${script})
  endif()
  # Only Debian's own Python has the packages for gRPC, YAML and libclang.
  find_program(PLUMBLINE_PYTHON python3 HINTS /usr/bin REQUIRED)
  set(command ${PLUMBLINE_PYTHON} -B ${script})
  foreach(argument IN LISTS T_UNPARSED_ARGUMENTS)
    if(argument STREQUAL "PROGRAMS")
      set(argument ${plumbline_BINARY_DIR}/bin)
      list(APPEND T_NEEDS plumbline plumbd plumbctl)
    elseif(argument STREQUAL "BUILD")
      set(argument ${plumbline_BINARY_DIR})
      list(APPEND T_NEEDS plumbline plumbd plumbctl plumkv scenarios_testbed real_partition)
    endif()
    list(APPEND command ${argument})
  endforeach()
  foreach(case IN LISTS T_CASES)
    plumbline_test(${name}_${case} ${T_ABOUT} ${command} ${case} NEEDS ${T_NEEDS})
  endforeach()
  if(NOT T_CASES)
    plumbline_test(${name} ${T_ABOUT} ${command} NEEDS ${T_NEEDS})
  endif()
endfunction()

# plumbline_preload(name): NAME.cc as a library that a test loads into a program.
function(plumbline_preload name)
  add_library(${name} MODULE ${name}.cc)
  target_link_libraries(${name} PRIVATE ${CMAKE_DL_LIBS})
endfunction()
