add_executable(counterd main.cc)
target_link_libraries(counterd PRIVATE real_plumbd)
target_compile_options(counterd PRIVATE -O0)
