add_executable(tiny_application main.cc commands.cc database.cc plumbing.cc services.cc)
target_include_directories(tiny_application PRIVATE ${plumbline_SOURCE_DIR})
set_target_properties(tiny_application PROPERTIES UNITY_BUILD ON)
target_compile_options(tiny_application PRIVATE -O1)
# Each library makes a start slower. Before glibc 2.34, a static program cannot resolve names.
target_link_options(tiny_application PRIVATE -s -static-libstdc++ -static-libgcc
  LINKER:--as-needed,--gc-sections)
plumbline_script(deployments $<TARGET_FILE:plumbline> $<TARGET_FILE:tiny_application>
  NAME harness_deployments CASES Long)
