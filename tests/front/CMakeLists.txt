# Each NAME_test.py runs the same cases against all stores, as the test front_NAME. Debian's own
# Python has the packages for gRPC and Protobuf.
file(GLOB scripts CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *_test.py)
foreach(script IN LISTS scripts)
  string(REPLACE _test.py "" name ${script})
  add_test(NAME front_${name}
    COMMAND /usr/bin/python3 -B ${script} $<TARGET_FILE_DIR:plumbctl>
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  plumbline_release_only(front_${name})
endforeach()
