#pragma once

#include <cstdint>
#include <utility>

#include "nodes/etcd/executor.h"
#include "nodes/etcd/maintenance/space.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Makes what a compaction has removed cost nothing, also if no write follows.
//
//  1. The leader erases the unreadable records through the log.
//  2. Each member rewrites its tables where many were erased, because reads pass them one by one.
//     It also does that for few records that take much space. Tables with little garbage stay.
//  3. Erasures take space until that rewrite. So on a full disk the two steps take turns, and a
//     member rewrites all its tables.
class Sweeper {
 public:
  // REQUIRES: all live as long as the node, as this does.
  Sweeper(World& world, replica::Group& group, LiveState& live, Executor& executor, Space& space);

  // Erases all unreadable records, or as many as the disks have space for. Returns the last reply,
  // which may be a failure or a denial.
  replica::Reply sweep(Yield& yield, const Bytes& origin);
  // Changes with each step of a sweep.
  std::pair<mvcc::Position, mvcc::Position> progress() const;
  // Writes all tables of this member again, if necessary with the node's reserve. REQUIRES: the
  // machine has an engine.
  Status rewrite_all(Yield& yield);
  // For a physical compaction: takes both steps at once. The compaction has succeeded in any case,
  // so this returns well before the deadline, while the steps go on.
  void finish(Yield& yield, Instant deadline);
  // The same for all garbage, whatever that costs. False: the steps have not ended in time.
  bool free_garbage(Yield& yield, Instant deadline);

 private:
  void run(Yield& yield);
  void free_full_disk(Yield& yield, bool is_asked);
  bool is_rewrite_due();
  std::uint64_t worth_of_rewrite();
  void rewrite(Yield& yield, bool frees_all);
  Status rewrite_tables(Yield& yield, const ErasedVersions& erased, bool is_whole_span);

  World& world_;
  replica::Group& group_;
  LiveState& live_;
  Executor& executor_;
  Space& space_;
  bool is_rewriting_ = false;
  std::int64_t swept_ = 0;       // a compacted revision
  mvcc::Position resumes_at_;    // a sweep that has lacked space
  mvcc::Position rewritten_to_;  // Store::dropped() before the last rewrite_all()
  fiber::Mutex rewriting_all_;
  std::uint64_t erased_before_ = 0;
  Instant full_rests_until_;
  Instant rests_until_;
  std::uint64_t asked_ = 0;          // calls of finish()
  std::uint64_t asked_for_all_ = 0;  // the last of them that free_garbage() has made
  std::uint64_t finished_ = 0;
  fiber::Event was_asked_;
  fiber::Event has_finished_;
};

}  // namespace plumbline::etcd
