# Object files: librocksdb alone calls what is defined here, and for that the linker would take
# nothing out of an archive.
add_library(sim_rocksdb OBJECT ${CMAKE_CURRENT_SOURCE_DIR}/rocksdb.cc)
target_link_libraries(sim_rocksdb
  PUBLIC plumbline_flags plumbline_sim nodes_storage ${CMAKE_DL_LIBS})
