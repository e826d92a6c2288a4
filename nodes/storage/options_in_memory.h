#pragma once

#include <rocksdb/file_system.h>

#include <memory>

namespace plumbline::storage {

// `files`, except that RocksDB's file of options needs no space on the disk. RocksDB writes and
// verifies that file while it opens a database, and never reads it afterwards.
std::shared_ptr<rocksdb::FileSystem> keep_options_in_memory(
    const std::shared_ptr<rocksdb::FileSystem>& files);

}  // namespace plumbline::storage
