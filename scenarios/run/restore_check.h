#pragma once

#include <optional>
#include <string>
#include <vector>

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// The check `restored-store`, which follows the RestCheck of a run with Scenario::restore.
//
// 1. A client saves the resting store, and a new node restores that backup.
// 2. Both stores must show clients the same.
// 3. The former nodes stop, and the run's clients go on with the new one. Nothing was written in
//    between, so the checkers judge all of their operations as one history.
class RestoreCheck {
 public:
  static constexpr NodeId kSaver{97};
  static constexpr NodeId kRestored{98};

  static bool applies_to(const SimCluster& cluster);
  // REQUIRES: applies_to(), and the nodes have not started yet.
  explicit RestoreCheck(SimCluster& cluster);

  // Call it between events, until it is done. It objects through the cluster's recorder.
  void advance();
  bool is_done() const { return step_ == Step::kDone; }
  // It may be done without that, if it had to skip the run.
  bool has_compared() const { return has_compared_; }

 private:
  enum class Step : std::uint8_t { kIdle, kSaving, kSaved, kComparing, kEqual, kGoingOn, kDone };

  void begin();
  void save_and_compare(Yield& yield, World& world);
  std::optional<Bytes> insist(Yield& yield, World& world, const Restorable::Ask& ask,
                              const std::vector<Server>& servers) const;
  void let_clients_go_on();
  void skip(const char* why);
  void fail(const std::string& sentence);

  SimCluster& cluster_;
  const Restorable& store_;
  const std::vector<Server> restored_;
  std::vector<Server> former_;
  std::optional<Bytes> backup_;
  std::size_t operations_before_ = 0;  // in the history, when the backup began
  Step step_ = Step::kIdle;
  bool has_compared_ = false;
};

}  // namespace plumbline::scenarios
