plumbline_tests(test_nodes_storage
  DEPS nodes_storage real_asio plumbline_sim sim_tripwire sim_rocksdb LIBS ${CMAKE_DL_LIBS})
if(TARGET test_nodes_storage)
  set_target_properties(test_nodes_storage PROPERTIES ENABLE_EXPORTS ON)
endif()

find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME nodes_storage_library
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/library_test.py ${ROCKSDB_LIBRARY}
    $<TARGET_OBJECTS:sim_rocksdb>)
plumbline_release_only(nodes_storage_library)
