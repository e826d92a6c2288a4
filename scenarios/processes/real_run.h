#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/nemesis/nemesis.h"
#include "scenarios/processes/launch/log_tail.h"
#include "scenarios/processes/process_cluster.h"
#include "scenarios/run/run_result.h"

namespace plumbline::harness {

struct RealProgress {
  TrueTime now;
  std::uint64_t operations = 0;
  std::uint64_t faults = 0;  // begun so far
  const char* phase = "";
};

// One run of a drawn scenario on real processes, from the first process to the verdict: what SimRun
// is in the simulator.
//
// In liveness mode everything is healed `quiet_ms` before the end; until the end the clients must
// finish and all nodes come to the same state. A node that ends by itself is a failure in either
// mode: only a full, damaged or wrong disk is a reason to.
//
// With the server of a script, server/script_run.h has the phases and the verdict.
class RealRun {
 public:
  // REQUIRES: check_scenario() found nothing wrong; the scenario is drawn.
  RealRun(const scenarios::Scenario& scenario, ProcessClusterOptions options);

  // Errors: kInvalid, kNotFound, kIo; the cluster could not be started, and nothing was judged.
  // `interrupted` is asked often: when it says yes, the run is cut short and judged as it is.
  // `tick` comes every second.
  Status run(UniqueFunction<bool()> interrupted, UniqueFunction<void(const RealProgress&)> tick);
  // REQUIRES: run() succeeded.
  scenarios::RunResult judge() const;
  // How often another node was seen to lead than before. Nothing if no leader was ever seen.
  std::optional<std::uint64_t> leader_changes() const {
    return leader_ ? std::optional(leader_changes_) : std::nullopt;
  }
  // From the end of the rehearsal to the end of the faults. REQUIRES of both: run() succeeded.
  std::pair<TrueTime, TrueTime> time_of_faults() const;
  std::string describe_hosts() const { return cluster_->describe_hosts(); }

 private:
  Duration time_for_faults() const;
  void add_upgrades();
  void begin();
  bool is_over();
  void follow_faults();
  void read_log_line(const std::string& log, const std::string& line);
  Result<ProcessEnd> run_own_check(const ChildOptions& command);
  const char* phase() const;
  void write_role(const std::string& name, const std::string& role);
  void watch();
  void write_roles();
  void follow_ending();
  void end_of_faults();
  bool finished() const;
  std::optional<scenarios::Violation> stuck() const;
  void judge_store(const checker::CheckOptions& options, scenarios::RunResult& result) const;

  scenarios::Scenario scenario_;
  ProcessClusterOptions options_;
  LogTail logs_;
  real::EventLoop loop_;
  std::unique_ptr<ProcessCluster> cluster_;
  std::unique_ptr<scenarios::Nemesis> nemesis_;
  ScriptRun* script_ = nullptr;  // null unless the nodes are those of a script
  UniqueFunction<void(const RealProgress&)> tick_;
  bool in_peace_ = false;
  std::optional<TrueTime> healed_at_;
  bool finished_in_time_ = false;
  bool interrupted_ = false;
  std::optional<ProcessCluster::Death> death_;
  std::string nodes_at_end_;
  TrueTime ended_;
  std::optional<NodeId> leader_;
  std::uint64_t leader_changes_ = 0;
  std::map<std::string, std::string> roles_;
  TrueTime faults_began_;
  TrueTime deadline_ = TrueTime::never();  // known when the faults have ended
  std::int64_t ticks_ = 0;
  std::vector<checker::Report> own_reports_;
  std::optional<TrueTime> idle_since_;  // when all clients had used up their operations
  std::size_t first_in_peace_ = 0;      // of the operations
  bool must_recover_ = scenario_.mode == scenarios::Mode::kLiveness;
};

}  // namespace plumbline::harness
