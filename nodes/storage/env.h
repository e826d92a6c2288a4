#pragma once

#include <rocksdb/env.h>

#include <memory>

#include "nodes/world/world.h"

namespace plumbline::storage {

// What RocksDB uses of its machine, on the ports of one node: files, clocks, background jobs and
// unique ids. The world outlives it.
std::unique_ptr<rocksdb::Env> make_env(World& world);
std::unique_ptr<rocksdb::Env> make_env(World& world,
                                       const std::shared_ptr<rocksdb::FileSystem>& files);

}  // namespace plumbline::storage
