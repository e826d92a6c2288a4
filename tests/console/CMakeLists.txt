if(NOT PLUMBLINE_CONSOLE)
  return()
endif()

foreach(check interface values browser access)
  add_test(NAME console_${check}
    COMMAND node ${CMAKE_CURRENT_SOURCE_DIR}/${check}_test.mjs ${plumbline_BINARY_DIR})
endforeach()
add_test(NAME console_types COMMAND node node_modules/typescript/bin/tsc
  WORKING_DIRECTORY ${plumbline_BINARY_DIR}/real/console/page)
set(of_the_page console_values console_browser console_access console_types)
set_tests_properties(console_interface ${of_the_page} PROPERTIES LABELS console)
plumbline_release_only(${of_the_page})
