# Counts the lines that run in nodes/ and network/ (./dev measure coverage). All other modules
# compile as in the release build, so ccache has them.

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "PLUMBLINE_COVERAGE needs clang, but the compiler is ${CMAKE_CXX_COMPILER}")
endif()
targets_below(${plumbline_SOURCE_DIR}/nodes of_nodes)
targets_below(${plumbline_SOURCE_DIR}/network of_network)
foreach(target IN LISTS of_nodes of_network)
  get_property(linked TARGET ${target} PROPERTY LINK_LIBRARIES)
  if(plumbline_flags IN_LIST linked) # generated messages do not link it
    # Relocated counters can lie in a file, where they outlive a seed's process.
    target_compile_options(${target} PRIVATE -fprofile-instr-generate -fcoverage-mapping
      "SHELL:-mllvm -runtime-counter-relocation")
    target_link_options(${target} INTERFACE -fprofile-instr-generate)
    # The linker keeps the first copy of an inline function. It must be one that counts.
    target_sources(plumbline PRIVATE $<TARGET_OBJECTS:${target}>)
    # ccache would change the paths by which the report finds the sources.
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")
  endif()
endforeach()
