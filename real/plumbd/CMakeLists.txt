# All but main() is a library, for nodes with other state machines or several groups.
plumbline_sources(sources)
set(main ${sources})
list(FILTER main INCLUDE REGEX "/main\\.cc$")
list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
add_library(real_plumbd STATIC ${sources})
target_link_libraries(real_plumbd PUBLIC
  plumbline_flags nodes_replica nodes_etcd nodes_controller nodes_partition real_embed
  nodes_startup nodes_diagnosis nodes_etcd_survey nodes_controller_survey nodes_partition_survey
  nodes_map_survey nodes_discovery nodes_salvage real_asio real_tls real_command_line real_console
  nodes_json)
find_package(OpenSSL 3 REQUIRED)
find_library(YAML_LIBRARY yaml-cpp REQUIRED)
target_link_libraries(real_plumbd PRIVATE OpenSSL::Crypto ${YAML_LIBRARY})
add_executable(plumbd ${main})
target_link_libraries(plumbd PRIVATE plumbline_flags real_plumbd real_console_page)
plumbline_use_jemalloc(plumbd)
set_target_properties(plumbd PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${plumbline_BINARY_DIR}/bin
  ENABLE_EXPORTS ON)
