plumbline_room(scenarios_processes DEPS nodes_trace scenarios_script)

add_subdirectory(preload)
set(script ${plumbline_SOURCE_DIR}/cmake/embed.cmake)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/wrong_clock_library.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DHEADER=scenarios/processes/hosts/host_clock.h
    -DFUNCTION=harness::wrong_clock_library -DINPUTS=$<TARGET_FILE:wrong_clock>
    -DOUTPUT=${embedded} -P ${script}
  DEPENDS wrong_clock ${script} VERBATIM)
target_sources(scenarios_processes PRIVATE ${embedded})
target_compile_options(scenarios_processes PRIVATE -Wno-overlength-strings)
