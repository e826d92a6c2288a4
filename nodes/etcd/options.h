#pragma once

#include <optional>

#include "nodes/storage/engine.h"
#include "nodes/watch/watches.h"

namespace plumbline::etcd {

// What a member of an MVCC store has beyond the options of its replica.
struct Options {
  // None: all records are in memory. All members of a group do the same.
  std::optional<storage::EngineOptions> engine = storage::EngineOptions();
  watch::Watches::Options watches;

  // Members, and the limits of requests.

  // Maintenance.

  // HTTP.

  // Accounts.
};

}  // namespace plumbline::etcd
