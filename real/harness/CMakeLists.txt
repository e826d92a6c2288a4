plumbline_room(real_harness
  DEPS real_asio scenarios_cluster scenarios_spec scenarios_client scenarios_workload
    scenarios_system scenarios_nemesis scenarios_run scenarios_failures plumbline_checker nodes_json
    real_descriptors real_inputs real_records scenarios_assertions)

add_subdirectory(preload)
set(script ${plumbline_SOURCE_DIR}/cmake/embed.cmake)
set(embedded ${CMAKE_CURRENT_BINARY_DIR}/wrong_clock_library.cc)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${CMAKE_COMMAND} -DHEADER=real/harness/hosts/host_clock.h
    -DFUNCTION=harness::wrong_clock_library -DINPUTS=$<TARGET_FILE:wrong_clock>
    -DOUTPUT=${embedded} -P ${script}
  DEPENDS wrong_clock ${script} VERBATIM)
target_sources(real_harness PRIVATE ${embedded})
target_compile_options(real_harness PRIVATE -Wno-overlength-strings)
