# Without the flags of the tree, because the sanitizers make calls that the supervisor refuses.
file(GLOB sources CONFIGURE_DEPENDS *.cc)
add_executable(conformance_cases ${sources})
target_compile_features(conformance_cases PRIVATE cxx_std_23)
target_compile_options(conformance_cases PRIVATE -O0)
target_include_directories(conformance_cases PRIVATE ${plumbline_SOURCE_DIR})
target_link_libraries(conformance_cases PRIVATE Threads::Threads rt)
