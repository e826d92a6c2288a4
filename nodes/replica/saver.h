#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/result.h"
#include "nodes/fiber/sync.h"

namespace plumbline::replica {

struct Hosting;

// Bounds the logs of all hosted groups, on the disk and in memory. In each round it notes what the
// groups have applied, flushes their engine, and moves the bases of their logs there. A group that
// has written nothing since the last round takes no part.
class Saver {
 public:
  explicit Saver(Hosting& node) : node_(node) {}

  void start();
  // The group has entries or files that a round can make needless.
  void include(GroupId group) { groups_.insert(group); }
  // These begin a round when one is due.
  void note_applied(std::uint64_t entries, std::uint64_t bytes);
  void note_log_flushed();
  // Begins a round. `done` may be absent.
  void save(UniqueFunction<void()> done = {});
  // A round that keeps nothing for followers, because the disk is full.
  void free_space();
  bool is_freeing_space() const { return for_space_; }

 private:
  Status run_round(Yield& yield);
  Status flush_engine(Yield& yield);
  void enforce_limits();
  void carry_entries();
  Status remove_files(Yield& yield);
  std::uint64_t bytes_per_round() const;

  Hosting& node_;
  fiber::Event wanted_;
  std::set<GroupId> groups_;
  std::vector<UniqueFunction<void()>> waiting_;
  bool for_space_ = false;
  // Since the last round began.
  std::uint64_t applied_entries_ = 0;
  std::uint64_t applied_bytes_ = 0;
  std::uint64_t least_log_bytes_ = UINT64_MAX;
};

}  // namespace plumbline::replica
