# Finds RocksDB, and refuses a version that nodes/storage/rocksdb_version.h does not know.

find_path(ROCKSDB_INCLUDE rocksdb/db.h REQUIRED)
# Programs that simulate nodes use the static library in its place (sim/rocksdb).
find_library(ROCKSDB_LIBRARY librocksdb.so REQUIRED)

file(STRINGS ${ROCKSDB_INCLUDE}/rocksdb/version.h version REGEX "^#define ROCKSDB_M(AJ|IN)OR ")
string(REGEX MATCHALL "[0-9]+" version "${version}")
list(JOIN version . version)
if(version VERSION_LESS 7.8 OR version VERSION_GREATER_EQUAL 11)
  # CMake does not wrap a message that begins with a space.
  message(FATAL_ERROR " RocksDB ${version} in ${ROCKSDB_INCLUDE} is not supported; install one "
    "from 7.8 to 10.x, or name it with -DROCKSDB_INCLUDE and -DROCKSDB_LIBRARY")
endif()

# With the version in the file's name, a project that uses the installed libraries cannot link
# another RocksDB than they were compiled for.
if(EXISTS ${ROCKSDB_LIBRARY}.${version})
  string(APPEND ROCKSDB_LIBRARY .${version})
endif()
