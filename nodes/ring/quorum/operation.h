#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "nodes/ring/quorum/merger.h"
#include "nodes/ring/quorum/plan.h"
#include "nodes/ring/quorum/version.h"

namespace plumbline::quorum {

enum class Outcome : std::uint8_t {
  kOpen,
  kDone,
  kFailed,   // it has had no effect, and never will
  kUnknown,  // a write that may have taken effect, or may yet
};

// One read or one write of one key, as its coordinator decides it: a value without I/O.
//
// 1. It asks the owners for their copies until a read quorum has answered.
// 2. A write makes a version greater than those; a read joins them. Both send the result to the
//    owners until a write quorum has it. A read skips that when these owners have it already.
//
// For example, A, B and C own a key, and R = W = 2. A write has stored version 8 only on A. A read
// receives 8 from A and 7 from B. It sends 8 to B and C, and returns it when one of them has stored
// it. Otherwise the next read could ask B and C, and return 7.
//
// A write keeps its version for ever. With a second one, its value could return after it was
// replaced. The same goes for what a read sends on.
class Operation {
 public:
  // A read. `key` and `merger` outlive it.
  Operation(BytesView key, const Merger& merger) : key_(key), merger_(&merger) {}
  // A write. Without a value, it deletes the key.
  explicit Operation(std::optional<Bytes> value) : value_(std::move(value)) {}

  // Called at first, and whenever the ring has changed: answers under an earlier ring no longer
  // count, and the caller passes on no more of them.
  void follow(Plan plan);

  enum class Phase : std::uint8_t { kAsk, kStore, kEnded };
  Phase phase() const { return phase_; }
  Outcome outcome() const { return outcome_; }
  bool writes() const { return merger_ == nullptr; }
  bool writes_value() const { return writes() && (phase_ == Phase::kAsk ? value_ : copy_.value); }
  const Plan& plan() const { return plan_; }
  // The owners whose answer is missing. Messages may be lost, so ask them again and again.
  std::vector<NodeId> silent() const;
  // kStore: what the owners must store. After a successful read: what it has found.
  const Copy& copy() const { return copy_; }
  // The owners that are known to have copy().
  const std::vector<NodeId>& holders() const { return holders_; }

  // An owner has this copy, durably; for a write it may lack the value. `now` and `clock` are the
  // coordinator's.
  void receive_copy(NodeId owner, const Copy& copy, HybridClock& clock, WallTime now);
  // An owner has stored copy(), durably, or had a newer one.
  void receive_stored(NodeId owner);
  // The time for it is over.
  void give_up();

 private:
  void include(NodeId owner, const Copy& copy);
  void end(Outcome outcome);
  void end_if_stored();

  BytesView key_;
  const Merger* merger_ = nullptr;
  Plan plan_;
  std::vector<NodeId> answered_;
  std::vector<NodeId> holders_;
  std::optional<Bytes> value_;  // to write
  Copy copy_;                   // all answers joined, and then the one to store
  Phase phase_ = Phase::kAsk;
  Outcome outcome_ = Outcome::kOpen;
};

}  // namespace plumbline::quorum
