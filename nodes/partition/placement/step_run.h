#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "network/partition/command.pb.h"

namespace plumbline::placement {

// Carries out one step of the registry, in rounds of calls. It needs no durable state: a new leader
// of the registry begins the step again, also while the former one goes on.
//
// A merge checks that all replicas are there, freezes the source, waits until that is durable on
// all replicas, and lets the target absorb it. To give up, the target refuses before the source
// thaws.
class StepRun {
 public:
  enum class Phase : std::uint8_t {
    kOnly,
    kMove,
    kCancel,
    kCheck,
    kFreeze,
    kConfirm,
    kAbsorb,
    kRefuse,
    kThaw
  };

  explicit StepRun(mkv::Step step);

  // The next round. REQUIRES: no ending().
  std::vector<mkv::Call> calls() const;
  // One reply for each call. Returns whether the step makes progress.
  bool take(const std::vector<mkv::Reply>& replies);
  // Undoes a merge or a move, unless it is too late for that. Other steps go on.
  void give_up();
  // The replica that the step adds is lost. That also ends a promotion.
  void lose_new_replica();

  Phase phase() const { return phase_; }
  const std::optional<mkv::Ending>& ending() const { return ending_; }

 private:
  mkv::Call to_group(const mkv::Shape& group, mkv::Command::Kind kind) const;
  mkv::Call to_node(std::uint32_t node, mkv::Call::Kind kind) const;
  bool take_merge(const std::vector<mkv::Reply>& replies);
  void end(mkv::Ending::Kind kind, std::string detail = {});

  mkv::Step step_;
  Phase phase_ = Phase::kOnly;
  std::optional<mkv::Ending> ending_;
};

}  // namespace plumbline::placement
