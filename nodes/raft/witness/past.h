#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "nodes/raft/types.h"

namespace plumbline::witness {

// A state that the disk of a node has reached.
struct Mark {
  ReplicaId replica;
  raft::Start start;
  // Counts the records that the node's log has synced: votes and entries, of all its groups.
  std::uint64_t synced = 0;

  friend bool operator==(const Mark&, const Mark&) = default;
};

// What a node stores about itself, beside its log.
struct Past {
  static constexpr std::size_t kStartsKept = 32;

  enum class Stage : std::uint8_t {
    kMember,
    kForgetful,  // its replica has forgotten something; the data is still in its place
    kReturning,  // the data is set aside, and the node waits for the number of a new replica
  };
  struct Start {
    std::uint32_t token = 0;
    std::uint64_t synced = 0;  // Mark::synced when it began, so also when the one before ended

    friend bool operator==(const Start&, const Start&) = default;
  };

  ReplicaId replica;
  Stage stage = Stage::kMember;
  // The store is older than these records, so its members may have run without leaving a mark.
  bool is_inherited = false;
  std::uint32_t starts = 0;
  std::vector<Start> recent = {};  // the last of these starts, oldest first
  // With kForgetful: a leader has let the node give up its data, which it deletes.
  bool gives_up = false;

  void add_start(std::uint32_t token, std::uint64_t synced);
  raft::Start latest() const;
  // Whether this disk, which has synced that many records by now, descends from the state `mark`.
  // True also if that start is too old to tell. REQUIRES: mark.replica == replica.
  bool includes(const Mark& mark, std::uint64_t synced) const;

  friend bool operator==(const Past&, const Past&) = default;
};

}  // namespace plumbline::witness
