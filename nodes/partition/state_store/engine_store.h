#pragma once

#include <memory>

#include "nodes/partition/state_store/state_store.h"
#include "nodes/storage/engine.h"

namespace plumbline::state_store {

// What the store on RocksDB shares with the cache.

// Tables have a filter of whole keys.
storage::EngineOptions with_key_filter(storage::EngineOptions options);
std::shared_ptr<View> view_of(World& world, const storage::Engine& engine);
Status commit_to(Yield& yield, storage::Engine& engine, const Writes& writes);

}  // namespace plumbline::state_store
