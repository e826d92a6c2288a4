# Object files: librocksdb alone calls what is defined here, and for that the linker would take
# nothing out of an archive.
add_library(sim_rocksdb OBJECT ${CMAKE_CURRENT_SOURCE_DIR}/rocksdb.cc)
target_link_libraries(sim_rocksdb
  PUBLIC plumbline_flags plumbline_sim nodes_storage ${CMAKE_DL_LIBS})
set_target_properties(sim_rocksdb PROPERTIES INTERPROCEDURAL_OPTIMIZATION OFF)

# ThreadSanitizer needs a RocksDB of its own, which takes the place of the shared library.
if(PLUMBLINE_SANITIZE MATCHES "thread")
  return()
endif()

# Only beside the headers or the shared library, because another one may have another version.
cmake_path(GET ROCKSDB_LIBRARY PARENT_PATH folder)
find_library(ROCKSDB_STATIC_LIBRARY librocksdb.a NO_DEFAULT_PATH PATHS ${folder}
  ${ROCKSDB_INCLUDE}/../lib/${CMAKE_LIBRARY_ARCHITECTURE} ${ROCKSDB_INCLUDE}/../lib)
if(NOT ROCKSDB_STATIC_LIBRARY)
  message(STATUS "There is no librocksdb.a, so the simulator uses ${ROCKSDB_LIBRARY}; "
    "`plumbline doctor` shows whether that works")
  return()
endif()

set(script ${CMAKE_CURRENT_SOURCE_DIR}/make_replaceable.sh)
set(object ${CMAKE_CURRENT_BINARY_DIR}/replaceable_rocksdb.o)
add_custom_command(OUTPUT ${object}
  COMMAND ${script} ${ROCKSDB_STATIC_LIBRARY} $<TARGET_OBJECTS:sim_rocksdb> ${object}
  DEPENDS ${script} ${ROCKSDB_STATIC_LIBRARY} $<TARGET_OBJECTS:sim_rocksdb> VERBATIM)
add_custom_target(sim_rocksdb_object DEPENDS ${object})

# An archive does not name the libraries that it needs, such as those for compression. They are
# those of the shared library.
execute_process(COMMAND ${CMAKE_OBJDUMP} -p ${ROCKSDB_LIBRARY}
  OUTPUT_VARIABLE headers COMMAND_ERROR_IS_FATAL ANY)
string(REGEX MATCHALL "NEEDED +lib[^\n]+" needed "${headers}")
list(FILTER needed EXCLUDE REGEX " lib(c|m|dl|rt|pthread|gcc_s|stdc..)\\.so")
list(TRANSFORM needed REPLACE "NEEDED +" "-l:")

# The object comes first and defines all of RocksDB, so the linker drops the shared library.
add_library(sim_rocksdb_static INTERFACE)
add_dependencies(sim_rocksdb_static sim_rocksdb_object)
target_link_options(sim_rocksdb_static INTERFACE ${object} LINKER:--as-needed)
target_link_directories(sim_rocksdb_static INTERFACE ${folder})
target_link_libraries(sim_rocksdb_static INTERFACE ${needed} Threads::Threads)
set_target_properties(sim_rocksdb_static PROPERTIES INTERFACE_LINK_DEPENDS ${object})
target_link_libraries(sim_rocksdb INTERFACE sim_rocksdb_static)
