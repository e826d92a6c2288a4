# Without the flags of the tree, because the sanitizers make calls that the supervisor refuses.
add_executable(threaded_node node.cc)
target_compile_features(threaded_node PRIVATE cxx_std_23)
target_compile_options(threaded_node PRIVATE -O0)
target_link_libraries(threaded_node PRIVATE nlohmann_json::nlohmann_json Threads::Threads)
