#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "scenarios/stores/partition/reference.h"

namespace plumbline::scenarios::reference {

// Counts the entries of all groups, in the order in which each is first applied.
using Tick = std::uint64_t;

// All values that each key has had. A transaction's rows become visible with its decision, but a
// participant stores them later, so there are two histories.
class RowHistory {
 public:
  void show(Tick tick, const mkv::Row& row);
  void store(const mkv::GroupState& state, const mkv::Row& row);
  // Both affect the range of the group.
  void expire(Tick tick, const mkv::GroupState& state);
  void purge(Tick tick, const mkv::GroupState& state);

  mkv::Row visible(const Bytes& key, Tick tick) const;
  std::vector<const mkv::Row*> visible(const Bytes& start, const Bytes& end, Tick tick) const;
  // The rows that are alive in a replica with this shape and timestamp.
  std::vector<const mkv::Row*> stored(const mkv::Shape& shape, std::uint64_t timestamp) const;
  // The timestamp at which its group stored the row; zero if a purge came first.
  std::uint64_t stored_at(const mkv::Row& row) const;
  // Of the largest row that each key has had. One that expires at once takes space too.
  std::uint64_t most_bytes(const mkv::Shape& shape) const;

 private:
  // Ordered by the version of the shape first, because a purge gets no timestamp.
  using Age = std::pair<std::uint64_t, std::uint64_t>;

  std::map<Bytes, std::map<Tick, mkv::Row>> visible_;
  std::map<Bytes, std::map<Age, mkv::Row>> stored_;
  std::map<Bytes, std::uint64_t> expiring_;  // visible rows that have a time to live
};

}  // namespace plumbline::scenarios::reference
