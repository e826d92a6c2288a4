plumbline_descriptors(test_wire_descriptors wire_descriptors wire/messages)
plumbline_tests(test_scenarios_mvcc
  DEPS scenarios_mvcc scenarios_map scenarios_controller scenarios_ring scenarios_partition
    scenarios_campaign scenarios_procedures scenarios_run sim_tripwire sim_rocksdb
  LIBS test_wire_descriptors ${CMAKE_DL_LIBS})
set_target_properties(test_scenarios_mvcc PROPERTIES ENABLE_EXPORTS ON)

# The linker sends the calls of a function to request_tap.cc. `nm` shows the symbol of a function.
function(tap name)
  string(JOIN "" symbol ${ARGN})
  target_link_options(test_scenarios_mvcc PRIVATE LINKER:--wrap=${symbol})
  target_compile_definitions(test_scenarios_mvcc PRIVATE ${name}="${symbol}")
endfunction()
set(string NSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEE)
tap(ADD_ROUTE _ZN9plumbline5http16Server3addE ${string}
  RKS7_NS_14UniqueFunctionIFNS0_8ResponseERNS_5YieldERKNS0_7RequestEEEE)
tap(ADD_METHOD _ZN9plumbline5http26Server3addE ${string}
  NS_14UniqueFunctionIFNS0_10GrpcStatusERNS_5YieldENS0_10ServerCallEEEE)
tap(READ_OR_REST _ZN9plumbline5http24Call12read_or_restB5cxx11ERNS_5YieldE)
tap(READ_MESSAGE _ZN9plumbline5http24Call4readB5cxx11ERNS_5YieldE)
tap(SPAWN_TASK _ZN9plumbline5fiber9Scheduler5spawnEPKcNS_14UniqueFunctionIFvRNS_5YieldEEEE)
tap(PARSE_MESSAGE _ZN6google8protobuf11MessageLite14ParseFromArrayEPKvi)

set_tests_properties(test_scenarios_mvcc PROPERTIES ENVIRONMENT GTEST_FILTER=-Unsent.*:Sweep.*)
plumbline_test(unsent_requests unsent_test.cc $<TARGET_FILE:test_scenarios_mvcc>
  --gtest_filter=Unsent.*)
plumbline_test(sweep sweep_test.cc $<TARGET_FILE:test_scenarios_mvcc> --gtest_filter=Sweep.*)
