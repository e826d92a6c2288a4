include(${plumbline_SOURCE_DIR}/cmake/rocksdb.cmake)
find_package(SQLite3 REQUIRED)
plumbline_room(nodes_storage
  DEPS nodes_base nodes_machine nodes_trace nodes_world nodes_fiber
  LIBS ${ROCKSDB_LIBRARY} SQLite3::SQLite3)
target_include_directories(nodes_storage SYSTEM PUBLIC $<BUILD_INTERFACE:${ROCKSDB_INCLUDE}>)
