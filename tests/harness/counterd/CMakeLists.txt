add_executable(counterd main.cc)
target_link_libraries(counterd PRIVATE real_process)
target_compile_options(counterd PRIVATE -O0)
