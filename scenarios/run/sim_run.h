#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "scenarios/nemesis/nemesis.h"
#include "scenarios/run/damage_check.h"
#include "scenarios/run/run_result.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/spec/scenario.h"
#include "scenarios/system/system.h"

namespace plumbline::scenarios {

class CauseCheck;
class ReloadCheck;
class RestCheck;
class RestoreCheck;
class ServiceCheck;
class SimRun;

struct RunRequest {
  const System* system = nullptr;  // outlives the run
  Scenario scenario;               // drawn: complete, without a swarm
  std::uint64_t seed = 0;
  std::vector<Override> overrides;
  sim::TraceMemory trace;
  // Off: only what clients saw is judged, as with real processes.
  bool check_invariants = true;
  std::vector<Future> futures;  // in the order of their times
  // Called by the constructor of the run, before the first node starts.
  std::function<void(SimRun&)> before_start = {};
  // An identity. If the run has several failures, and this one among them, it becomes the verdict.
  std::string sought_failure = {};
};

// One run of a drawn scenario in the simulator, from the first event to the verdict.
//
// The cluster and its clients start at time zero and the scenario's faults strike at their times.
// In liveness mode everything is healed `quiet_ms` before the end: from then on every operation
// must end and every replica catch up. In safety mode the faults go on to the end.
class SimRun {
 public:
  // REQUIRES: check_scenario() and Simulation::check_overrides() found nothing wrong, and the
  // system has what the scenario names.
  explicit SimRun(const RunRequest& request);

  // To the end: everything is done, time is up, or an invariant was violated.
  void run();
  // Stops before the end, for looking around; run() goes on from there.
  void run_to_event(std::uint64_t event);
  // False when the run has ended before that time.
  bool run_to_time(TrueTime time);
  // Continues under another seed, and with the faults of `faults` that have not begun. A request
  // with these faults and this future has the same trace.
  // REQUIRES: run_to_time() has reached the time of the future; no later future is planned; in the
  // final phase, `faults` are those of the scenario.
  void branch(const Future& future, const std::vector<Fault>& faults);
  // Called between events, at least once after each. It must not change the run.
  void set_observer(std::function<void()> observer) { observer_ = std::move(observer); }

  // REQUIRES: run() has come back.
  RunResult judge();
  // The same, with another RunRequest::sought_failure.
  RunResult judge_seeking(const std::string& identity);
  // Ends the run where it is, also within an event. Returns what has happened, without a verdict.
  RunResult break_off();
  // A few lines per node: role, term, log, what it waits for.
  std::string describe_nodes() const;
  sim::Simulation& simulation() { return cluster_.simulation(); }
  SimCluster& cluster() { return cluster_; }

 private:
  sim::Stop advance(TrueTime limit, std::uint64_t event = UINT64_MAX);
  void begin_future(const Future& future);
  bool finished() const;
  bool has_settled() const;
  void end_checks();
  void begin_next_ending();
  // The history and the invariants have ended, and only the checks at rest go on.
  bool is_reloading() const;
  bool all_is_well() const;
  void node_halted(NodeId node, const std::string& reason);
  void end_of_faults();
  // liveness.cc
  void ask_for_recovery();
  void ask_for_steady_terms();
  void look_at_terms();
  std::optional<TrueTime> healed_at() const;
  std::optional<Violation> stuck() const;
  // The sentence ends with the stall that counts. Without `cause`, that stall is the cause.
  Violation stalled(const std::string& sentence, std::optional<Stall> cause) const;
  std::vector<Stall> stuck_clients() const;
  std::set<std::string> list_checks() const;
  void tally(RunResult& result) const;
  void decide(RunResult& result) const;

  Scenario scenario_;
  std::string sought_failure_;
  std::unique_ptr<SimCluster> owned_cluster_;
  SimCluster& cluster_;
  Nemesis nemesis_;
  std::vector<Future> futures_;  // that have not begun
  std::function<void()> observer_;
  TrueTime end_ = TrueTime::never();
  bool in_peace_ = false;
  std::optional<TrueTime> well_at_;  // the last time, in a run that only waits for other members
  std::set<NodeId> restarted_in_peace_;
  TrueTime peace_at_;
  std::optional<Violation> unjustified_halt_;
  std::optional<Violation> late_recovery_;
  TrueTime steady_until_;  // until when terms must stand still
  std::optional<Violation> unsteady_term_;
  DamageCheck damage_{cluster_};
  // Null unless the scenario asks for them.
  std::shared_ptr<ReloadCheck> reload_;
  std::shared_ptr<ServiceCheck> service_;
  std::shared_ptr<CauseCheck> causes_;
  std::shared_ptr<RestCheck> rest_;
  std::shared_ptr<RestoreCheck> restore_;
  std::optional<Violation> uncaused_;
};

// When the final phase of a run begins, and clients take their last reads.
Duration final_phase_of(const Scenario& scenario);

// The kinds of faults that the cluster of this request can make. Starts no node.
std::set<FaultKind> possible_kinds(const RunRequest& request);

// The simulator's settings that a scenario stands for.
sim::Options sim_options(const RunRequest& request);

}  // namespace plumbline::scenarios
