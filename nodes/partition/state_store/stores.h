#pragma once

#include <cstdint>
#include <memory>

#include "nodes/partition/state_store/state_store.h"
#include "nodes/storage/engine.h"

namespace plumbline::state_store {

// Names on the node's disk. Neither store opens a disk that has the state of the other.
inline constexpr const char* kEngineFolder = "state";
inline constexpr const char* kBackupFolder = "backup";
inline constexpr const char* kCacheFolder = "cache";

std::unique_ptr<StateStore> make_engine_store(World& world,
                                              const storage::EngineOptions& options = {});
// For small states, such as counters. Each flush writes a backup of everything.
std::unique_ptr<StateStore> make_memory_store(World& world);

// Names the last commit that went through a cache. An owner erases it in its first commit after
// each start, so that commits without the cache make it invalid.
inline constexpr BytesView kCacheVersionKey = "v";

// A write-through cache in kCacheFolder, in front of a store on a slower disk (R-mkv-25). The cache
// begins empty if it is missing, damaged or of another version, and when it exceeds `bytes_max`.
std::unique_ptr<StateStore> make_cached_store(World& world, std::unique_ptr<StateStore> durable,
                                              std::uint64_t bytes_max,
                                              const storage::EngineOptions& options = {});

}  // namespace plumbline::state_store
