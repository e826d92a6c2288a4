plumbline_tests(test_console DEPS real_console)
if(NOT PLUMBLINE_CONSOLE)
  return()
endif()

foreach(check interface values browser stores access)
  add_test(NAME console_${check}
    COMMAND node ${CMAKE_CURRENT_SOURCE_DIR}/${check}_test.mjs ${plumbline_BINARY_DIR})
endforeach()
add_test(NAME console_types COMMAND node node_modules/typescript/bin/tsc
  WORKING_DIRECTORY ${plumbline_BINARY_DIR}/real/console/page)
# The script of a run's diagram needs no package, and borrows the console's compiler for its check.
add_test(NAME diagram_types
  COMMAND node node_modules/typescript/bin/tsc -p ${plumbline_SOURCE_DIR}/reports/diagram/page
  WORKING_DIRECTORY ${plumbline_BINARY_DIR}/real/console/page)
set(of_the_page console_values console_browser console_stores console_access
  console_types diagram_types)
set_tests_properties(console_interface ${of_the_page} PROPERTIES LABELS console)
plumbline_release_only(${of_the_page})
