# libFuzzer programs, built with -DPLUMBLINE_FUZZ=ON by clang alone. `ctest -L fuzz` runs each for
# PLUMBLINE_FUZZ_SECONDS from its seeds in this folder, in the same order each time, so that a
# change is not blamed for what an earlier one left.
add_custom_target(fuzzers)
set(PLUMBLINE_FUZZ_SECONDS 10 CACHE STRING "How long each fuzzer runs under ctest")

function(plumbline_fuzzer target)
  cmake_parse_arguments(FUZZ "" "" "SOURCES;DEPS" ${ARGN})
  set(name fuzz_${target})
  add_executable(${name} EXCLUDE_FROM_ALL ${FUZZ_SOURCES})
  add_dependencies(fuzzers ${name})
  target_link_libraries(${name} PRIVATE plumbline_flags ${FUZZ_DEPS})
  foreach(measured IN LISTS name FUZZ_DEPS) # new paths through these guide the fuzzer
    target_compile_options(${measured} PRIVATE -fsanitize=fuzzer-no-link)
  endforeach()
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  set(found ${CMAKE_CURRENT_BINARY_DIR}/${name}_found)
  file(MAKE_DIRECTORY ${found})
  plumbline_test(${name} seeds/${target} $<TARGET_FILE:${name}>
    -max_total_time=${PLUMBLINE_FUZZ_SECONDS} -seed=1 -max_len=4096 -timeout=60
    -rss_limit_mb=2048 -dict=${CMAKE_CURRENT_SOURCE_DIR}/words.dict
    ${found} ${CMAKE_CURRENT_SOURCE_DIR}/seeds/${target})
  set_tests_properties(${name} PROPERTIES WORKING_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR})
endfunction()

foreach(format native jepsen-edn jepsen-json jepsen-log micro)
  plumbline_fuzzer(${format} SOURCES loader.cc DEPS checker_formats checker_history)
  target_compile_definitions(fuzz_${format} PRIVATE PLUMBLINE_FUZZ_FORMAT="${format}")
endforeach()
plumbline_fuzzer(maelstrom SOURCES maelstrom.cc DEPS checker_formats plumbline_checker)
if(TARGET network_http2)
  plumbline_fuzzer(printed_stacks SOURCES printed_stacks.cc DEPS sim_frames)
  plumbline_fuzzer(test_results SOURCES test_results.cc DEPS scenarios_test_results)
  plumbline_fuzzer(go_table SOURCES go_table.cc ../../sim/linux/debug/symbols/go_table.cc DEPS
    sim_frames)
  plumbline_fuzzer(instructions SOURCES instructions.cc
    ../../sim/linux/debug/symbols/instructions.cc)
  plumbline_fuzzer(sites SOURCES sites.cc ../../sim/linux/debug/symbols/sites.cc
    ../../sim/linux/debug/symbols/go_table.cc ../../sim/linux/debug/symbols/instructions.cc
    ../../sim/linux/debug/symbols/own_functions.cc ../../sim/linux/debug/symbols/source_lines.cc
    DEPS sim_frames)
  target_link_libraries(fuzz_sites PRIVATE fmt::fmt dw elf)
  plumbline_fuzzer(http1 SOURCES http1.cc DEPS network_http1)
  # The codecs are compiled again: as DEPS, nodes_base would slow down every other program.
  set(codecs base64.cc hex.cc percent.cc plain_json.cc quote_json.cc typed_text.cc utf8.cc
    advice.cc assert.cc result.cc)
  list(TRANSFORM codecs PREPEND ${CMAKE_SOURCE_DIR}/nodes/base/)
  plumbline_fuzzer(text SOURCES text.cc ${codecs})
  target_link_libraries(fuzz_text PRIVATE nlohmann_json::nlohmann_json Boost::headers)
  # Of the reports, only the reader of traces is compiled again.
  set(reader trace_reader.cc trace_details.cc trace_lines.cc record_text.cc)
  list(TRANSFORM reader PREPEND ${CMAKE_SOURCE_DIR}/reports/run/)
  plumbline_fuzzer(trace SOURCES trace.cc ${reader} ../../reports/json_fields.cc
    ../../reports/text.cc DEPS checker_history)
  target_link_libraries(fuzz_trace PRIVATE nlohmann_json::nlohmann_json fmt::fmt)
  plumbline_fuzzer(race SOURCES race.cc ../../reports/run/race.cc)
  target_link_libraries(fuzz_race PRIVATE plumbline_reports nlohmann_json::nlohmann_json fmt::fmt)
  plumbline_fuzzer(witness SOURCES witness.cc DEPS nodes_replica nodes_witness)
  plumbline_fuzzer(requests SOURCES requests.cc DEPS nodes_etcd nodes_mvcc)
  plumbline_fuzzer(gzip SOURCES gzip.cc DEPS network_http2)
  plumbline_fuzzer(compose SOURCES compose.cc ../../scenarios/subjects/compose/project.cc
    ../../scenarios/subjects/compose/layout_keys.cc ../../scenarios/subjects/compose/values.cc
    ../../scenarios/subjects/script/service.cc ../../real/command_line/go_duration.cc DEPS
    nodes_base)
  target_link_libraries(fuzz_compose PRIVATE nodes_json)
  plumbline_fuzzer(name_query SOURCES name_query.cc ../../sim/linux/hosts/name_server.cc)
  target_link_libraries(fuzz_name_query PRIVATE nodes_base Boost::headers resolv)
  plumbline_fuzzer(first_line SOURCES first_line.cc ../../scenarios/subjects/script/interpreter.cc
    DEPS nodes_base)
  plumbline_fuzzer(secrets SOURCES secrets.cc DEPS sim_inputs)
  plumbline_fuzzer(image SOURCES image.cc DEPS sim_images)
  target_link_libraries(fuzz_image PRIVATE nodes_json)
  plumbline_fuzzer(restored SOURCES restored.cc DEPS nodes_etcd)
  plumbline_fuzzer(bolt SOURCES bolt.cc DEPS nodes_etcd nodes_mvcc)
  set(settings ${CMAKE_SOURCE_DIR}/real/plumbd/stores/etcd)
  plumbline_fuzzer(config SOURCES config.cc ${settings}/config_yaml.cc ${settings}/etcd_settings.cc)
  target_link_libraries(fuzz_config PRIVATE nodes_base ${YAML_LIBRARY})
  plumbline_fuzzer(import SOURCES import.cc ../../real/plumbctl/import_file.cc
    ../../real/plumbctl/text.cc)
  target_link_libraries(fuzz_import PRIVATE nodes_client nodes_json)
  plumbline_fuzzer(acceptances SOURCES acceptances.cc ../../reports/campaign/acceptances.cc
    ../../reports/campaign/tracked_failure.cc ../../reports/campaign/seed_verdict.cc
    ../../reports/json_fields.cc
    ../../reports/text.cc DEPS checker_history)
  target_link_libraries(fuzz_acceptances PRIVATE nlohmann_json::nlohmann_json fmt::fmt)
  plumbline_fuzzer(record SOURCES record.cc ../../scenarios/subjects/common/assertions/record.cc
    ../../sim/linux/records/record_splitter.cc)
  target_link_libraries(fuzz_record PRIVATE nodes_base nodes_json)
  plumbline_fuzzer(archive SOURCES archive.cc DEPS nodes_backup)
  plumbline_fuzzer(binlog SOURCES binlog.cc DEPS nodes_partition_client)
  plumbline_fuzzer(client_answer SOURCES client_answer.cc DEPS scenarios_processes)
  set(lines protocol.cc requests.cc services.cc checks.cc)
  list(TRANSFORM lines PREPEND ${CMAKE_SOURCE_DIR}/scenarios/subjects/maelstrom/)
  plumbline_fuzzer(node_line SOURCES node_line.cc ${lines} ../../sim/linux/protocol/lines.cc
    ../../reports/json_fields.cc ../../reports/text.cc)
  target_link_libraries(fuzz_node_line PRIVATE nodes_base nodes_json plumbline_checker fmt::fmt)
  plumbline_fuzzer(identity SOURCES identity.cc DEPS nodes_directory)
  plumbline_fuzzer(rest SOURCES rest.cc DEPS nodes_etcd nodes_gateway)
  set(support ${CMAKE_SOURCE_DIR}/tests/network/http2)
  plumbline_fuzzer(http2 DEPS network_http2
    SOURCES http2.cc ${support}/pair.cc ${support}/raw_client.cc)
  plumbline_fuzzer(port DEPS nodes_etcd nodes_replica network_http1 network_http2
    SOURCES port.cc ../nodes/replica/cluster.cc)
  target_link_libraries(fuzz_port PRIVATE nodes_client plumbline_sim GTest::gtest)
  plumbline_fuzzer(snapshot DEPS nodes_etcd nodes_storage
    SOURCES snapshot.cc ../nodes/replica/cluster.cc)
  target_link_libraries(fuzz_snapshot PRIVATE nodes_client plumbline_sim sim_rocksdb GTest::gtest)
  set_target_properties(fuzz_snapshot PROPERTIES ENABLE_EXPORTS ON)
  foreach(target controller backup)
    plumbline_fuzzer(${target} DEPS nodes_controller nodes_namespaces
      SOURCES ${target}.cc ../nodes/replica/cluster.cc)
    target_link_libraries(fuzz_${target} PRIVATE
      nodes_client plumbline_sim GTest::gtest nlohmann_json::nlohmann_json)
  endforeach()
  plumbline_fuzzer(events SOURCES events.cc DEPS nodes_cache_client nodes_cache network_http1)
  target_link_libraries(fuzz_events PRIVATE GTest::gtest)
endif()
