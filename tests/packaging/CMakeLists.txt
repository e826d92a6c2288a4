find_package(Python3 REQUIRED COMPONENTS Interpreter)

# packaging_test(name script [case])
function(packaging_test name script)
  add_test(NAME ${name}
    COMMAND ${Python3_EXECUTABLE} -B ${script}_test.py ${plumbline_BINARY_DIR} ${ARGN}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  # Two installations at a time would write the same files of the build.
  set_tests_properties(${name} PROPERTIES RESOURCE_LOCK install)
  plumbline_release_only(${name})
endfunction()

foreach(script command_line service recipes)
  packaging_test(packaging_${script} ${script})
endforeach()
packaging_test(consumers_installed consumers Installed)
packaging_test(consumers_from_source consumers FromSource)
set_property(TEST consumers_installed consumers_from_source APPEND PROPERTY LABELS consumers)
# It compiles the testbed again. `./dev test` leaves it to `./dev test-packages`.
set_property(TEST consumers_from_source APPEND PROPERTY LABELS packages)

# gRPC and Protobuf are packages of Debian's own Python.
set(Python3_EXECUTABLE /usr/bin/python3)
packaging_test(packaging_protos protos)
