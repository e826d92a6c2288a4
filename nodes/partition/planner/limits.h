#pragma once

#include <cstddef>
#include <cstdint>

#include "nodes/base/time.h"

namespace plumbline::planner {

// Open jobs of the store. It leaves room for the healer and for operators.
inline constexpr std::size_t kOpenJobsMax = 24;
// Replicas that one node sends or receives at a time.
inline constexpr int kCopiesMax = 4;
inline constexpr std::size_t kTransfersMax = 32;  // in a round
// A size is counted again when writes may have changed it by one part in this many.
inline constexpr std::uint64_t kStaleShare = 8;

struct Limits {
  // A counted size may be stale, so a split comes early enough to keep the limit.
  std::uint64_t split_bytes() const {
    return partition_bytes_max / (kStaleShare + 1) * kStaleShare;
  }
  // Of two neighbours together. It is far below split_bytes(), so neither step undoes the other.
  std::uint64_t merge_bytes() const { return partition_bytes_max / 4; }
  // A disk keeps this much free after a move.
  std::uint64_t reserve_bytes() const { return partition_bytes_max * 16; }

  std::uint64_t partition_bytes_max = 64 << 20;   // of keys and values
  std::int64_t move_bytes_per_second = 32 << 20;  // that one node sends or receives, on average
  Duration rebuild_after = seconds(300);          // of a node's silence
  // Without writes before a merge, and without moves before a replica may return to a node.
  Duration settle_time = seconds(300);
  Duration round = seconds(1);  // between reports of the nodes
};

}  // namespace plumbline::planner
