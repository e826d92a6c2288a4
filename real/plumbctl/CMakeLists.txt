plumbline_sources(sources)
add_executable(plumbctl ${sources})
target_link_libraries(plumbctl
  PRIVATE plumbline_flags nodes_client nodes_diagnosis nodes_partition_client
    network_http1 real_asio real_tls real_command_line
    nodes_backup nodes_json)
set_target_properties(plumbctl PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${plumbline_BINARY_DIR}/bin)
