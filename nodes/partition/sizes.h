#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "nodes/partition/context.h"

namespace plumbline::partition {

// Reports this node and the groups that it leads to the planner. It counts their rows in the
// background, because an engine's estimate differs between replicas, and includes removed rows.
class Sizes {
 public:
  explicit Sizes(Context& context) : context_(context) {}

  // For a call of the kind REPORT. It wakes no group.
  mkv::Reply report(const mkv::Call& call);

 private:
  struct Size {
    // Of the group when the count began.
    std::uint64_t version = 0;
    std::uint64_t term = 0;
    std::uint64_t position = 0;
    Amount written = {};

    Amount counted = {};
    Bytes middle = {};  // empty with fewer than two rows
    std::uint64_t binlog_bytes = 0;
    Instant next_count = {};
  };

  // Returns how urgent a new count is; nothing if none is due.
  std::optional<std::uint64_t> describe(GroupId group, const Part& part, mkv::Led& led) const;
  void count_due(Yield& yield);
  std::optional<Size> count(Yield& yield, GroupId group) const;

  Context& context_;
  std::map<GroupId, Size> sizes_;
  std::multimap<std::uint64_t, GroupId> due_;  // by urgency
  std::uint64_t split_bytes_ = 0;
  bool is_counting_ = false;
};

}  // namespace plumbline::partition
