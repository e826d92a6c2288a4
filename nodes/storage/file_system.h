#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <cstdint>
#include <memory>

#include "nodes/world/disk.h"

namespace plumbline::storage {

// The number of the manifest that the file system has last named in CURRENT. It is 0 before that.
using CurrentManifest = std::shared_ptr<std::atomic<std::uint64_t>>;

// The files of RocksDB on the Disk port. The disk outlives it.
std::shared_ptr<rocksdb::FileSystem> make_file_system(Disk& disk);
// See EngineOptions::open_tables_max.
std::shared_ptr<rocksdb::FileSystem> make_file_system(Disk& disk, std::uint64_t open_tables_max,
                                                      CurrentManifest current);

}  // namespace plumbline::storage
