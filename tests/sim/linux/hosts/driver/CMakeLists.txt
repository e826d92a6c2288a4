add_executable(on_hosts on_hosts.cc)
target_link_libraries(on_hosts PRIVATE sim_hosts)
target_compile_options(on_hosts PRIVATE -O0)
