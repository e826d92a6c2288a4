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

plumbline_script(sdk PROGRAMS $<TARGET_FILE_DIR:sdk_document> NEEDS sdk_client)
plumbline_script(outside PROGRAMS Installed NAME sdk_installed NEEDS plumkv)
plumbline_script(outside PROGRAMS FromSource NAME sdk_from_source)
