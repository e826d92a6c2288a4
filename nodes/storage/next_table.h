#pragma once

#include <rocksdb/file_system.h>

#include <memory>

namespace plumbline::storage {

// In the folder of a state: the table that is about to be ingested.
inline constexpr const char* kNextTable = "/layer.tmp";

// RocksDB 7.8 reads the first and the last key of that table, and overlooks if these reads fail. It
// then records an empty range of keys, and the table is lost without an error. So this file system
// answers the reads from a copy of what was written, until the name is removed.
//
// REQUIRES: one thread at a time uses that name.
std::shared_ptr<rocksdb::FileSystem> keep_next_table_in_memory(
    const std::shared_ptr<rocksdb::FileSystem>& files);

}  // namespace plumbline::storage
