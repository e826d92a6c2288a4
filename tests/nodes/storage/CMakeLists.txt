plumbline_tests(test_nodes_storage
  DEPS nodes_storage real_asio plumbline_sim sim_tripwire sim_rocksdb LIBS ${CMAKE_DL_LIBS})
if(TARGET test_nodes_storage)
  set_target_properties(test_nodes_storage PROPERTIES ENABLE_EXPORTS ON)
endif()

set(simulated ${ROCKSDB_LIBRARY})
if(ROCKSDB_STATIC_LIBRARY)
  set(simulated ${ROCKSDB_STATIC_LIBRARY})
endif()
plumbline_script(library ${simulated} $<TARGET_OBJECTS:sim_rocksdb> NAME nodes_storage_library)
plumbline_script(linking ${ROCKSDB_LIBRARY} $<TARGET_FILE:plumbline> NAME nodes_storage_linking)
