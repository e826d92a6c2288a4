#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>

#include "nodes/world/disk.h"

namespace plumbline::storage {

// The files of RocksDB on the Disk port. The disk outlives it.
std::shared_ptr<rocksdb::FileSystem> make_file_system(Disk& disk);
// See EngineOptions::open_tables_max.
std::shared_ptr<rocksdb::FileSystem> make_file_system(Disk& disk, std::uint64_t open_tables_max);

}  // namespace plumbline::storage
