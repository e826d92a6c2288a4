plumbline_tests(test_console DEPS real_console)
if(NOT PLUMBLINE_CONSOLE)
  return()
endif()

foreach(check interface values browser stores access current clicks connections)
  plumbline_test(console_${check} ${check}_test.mjs node ${check}_test.mjs ${plumbline_BINARY_DIR}
    NEEDS plumbd plumbctl)
endforeach()
set(page ${plumbline_BINARY_DIR}/real/console/page)
set(check_types node ${page}/node_modules/typescript/bin/tsc -p)
plumbline_test(console_types . ${check_types} ${page} NEEDS real_console_page)
# The script of a run's diagram needs no package, and borrows the console's compiler for its check.
plumbline_test(diagram_types . ${check_types} ${plumbline_SOURCE_DIR}/reports/diagram/page
  NEEDS real_console_page)
