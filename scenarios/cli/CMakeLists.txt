# All but the model checker is a library, for programs that test other systems (scenarios/testbed). The
# model checker brings the Raft core, whose probes those programs could never reach.
plumbline_sources(sources)
set(own ${sources})
string(CONCAT own_files "/(main|allocator|bin_options|bin_scenario|server_options|cmd_maelstrom|"
  "subject_options|cmd_crash|cmd_export|run_option|cmd_new|cmd_model_check|model_plants)\\.cc$")
list(FILTER own INCLUDE REGEX ${own_files})
list(FILTER sources EXCLUDE REGEX ${own_files})
add_library(scenarios_cli STATIC ${sources})
target_link_libraries(scenarios_cli PUBLIC plumbline_flags scenarios_run scenarios_explain
  scenarios_system plumbline_reports scenarios_processes real_command_line nodes_json sim_coverage)
add_executable(plumbline ${own})
target_link_libraries(plumbline PRIVATE plumbline_flags scenarios_cli scenarios_map scenarios_mvcc
  scenarios_controller scenarios_ring scenarios_partition scenarios_procedures scenarios_model
  scenarios_maelstrom scenarios_repairs scenarios_simulated_script scenarios_command
  scenarios_reproducer sim_linux sim_tripwire sim_rocksdb ${CMAKE_DL_LIBS})
plumbline_use_jemalloc(plumbline)
# Otherwise the process of each seed looks up the functions of shared libraries again.
target_link_options(plumbline PRIVATE LINKER:-z,now)
set_target_properties(plumbline PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${plumbline_BINARY_DIR}/bin ENABLE_EXPORTS ON)
