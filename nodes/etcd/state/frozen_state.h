#pragma once

#include <cstdint>
#include <memory>

#include "nodes/base/ids.h"
#include "nodes/base/result.h"
#include "nodes/etcd/mvcc/backend.h"
#include "nodes/fiber/sync.h"

namespace plumbline::etcd {

// The records of a machine at one moment. A worker may read them, also after the machine has ended.
class FrozenRecords {
 public:
  virtual ~FrozenRecords() = default;
  virtual const mvcc::Backend& backend() const = 0;
  // An error: a read has failed.
  virtual Status status() const { return {}; }
};

// The state after one entry of the log, wherever the batch of that entry ends.
struct FrozenState {
  LogIndex index;
  Revision revision;
  std::int64_t compacted = 0;
  std::unique_ptr<FrozenRecords> records;
};

// Keeps the history for a response that is not built yet. The state is empty until the next
// compaction, and then has the records from just before it.
struct HistoryPin {
  FrozenState state;
  mutable fiber::Mutex reading;      // frozen records take one reader at a time
  std::shared_ptr<HistoryPin> next;  // for the compaction after that one
};

}  // namespace plumbline::etcd
