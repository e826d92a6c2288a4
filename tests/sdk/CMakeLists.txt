find_package(Python3 REQUIRED COMPONENTS Interpreter)

# Compiled like programs outside this project: in C++17, with the public header alone.
add_executable(sdk_document document.cc)
add_executable(sdk_client client_test.cc)
target_link_libraries(sdk_document PRIVATE nlohmann_json::nlohmann_json)
target_link_libraries(sdk_client PRIVATE GTest::gtest_main)
foreach(program sdk_document sdk_client)
  target_link_libraries(${program} PRIVATE plumkv::plumkv $<LINK_ONLY:plumbline_flags>)
  target_compile_options(${program} PRIVATE -O0)
  set_target_properties(${program} PROPERTIES CXX_STANDARD 17)
endforeach()

add_test(NAME sdk
  COMMAND ${Python3_EXECUTABLE} -B sdk_test.py $<TARGET_FILE_DIR:plumbd>
    $<TARGET_FILE_DIR:sdk_document>
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
# Without the cases that compile the client again.
add_test(NAME sdk_installed
  COMMAND ${Python3_EXECUTABLE} -B outside_test.py $<TARGET_FILE_DIR:plumbd> Installed
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
plumbline_release_only(sdk_installed)
