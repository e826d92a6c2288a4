#pragma once

#include <cstdint>
#include <vector>

#include "nodes/etcd/state/erased_versions.h"
#include "nodes/storage/engine.h"

// Which tables are worth a rewrite. It should cost in proportion to what it frees.
namespace plumbline::etcd {

// How many bytes of tables may be written to remove this garbage.
std::uint64_t worth_of_garbage(std::uint64_t records, std::uint64_t bytes);

// Takes those samples out of `erased` whose tables have enough garbage of their own. All of
// `erased` has this `worth`. Takes none if together they are worth less than `bytes_min`.
ErasedVersions take_dense(ErasedVersions& erased, std::uint64_t worth,
                          const std::vector<storage::Engine::Table>& tables,
                          std::uint64_t bytes_min);

}  // namespace plumbline::etcd
