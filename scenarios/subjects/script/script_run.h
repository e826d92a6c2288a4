#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/subjects/script/client_process.h"
#include "scenarios/subjects/script/own_check.h"
#include "scenarios/subjects/script/own_fault.h"
#include "scenarios/subjects/script/script_observer.h"
#include "scenarios/subjects/script/script_verdict.h"

namespace plumbline::harness {

// What a real or a simulated cluster gives to the run of its script. All of it outlives the run.
struct ScriptWorld {
  scenarios::Cluster& cluster;
  const scenarios::Scenario& scenario;
  scenarios::Recorder& recorder;
  ScriptObserver& script;
  ScriptClients& clients;
  const std::vector<scenarios::Server>& servers;
  const std::vector<scenarios::ClientSlot>& slots;
  const std::vector<scenarios::FaultPeriod>& periods;
  std::string folder;  // of the logs
  Duration start_within;
  std::function<void()> start_clients;
  std::function<void()> finish_clients;
  // Whether a fault has changed or cut a file of the node.
  std::function<bool(NodeId)> is_damaged;
  // Whether the fault of this period has reached the server. It is not asked for
  // Evidence::kApplied.
  std::function<bool(std::size_t period)> has_evidence;
  // Null unless the clients are those of a store, whose own checks then give the verdict.
  const scenarios::Observer* store = nullptr;
  // "3 failed calls, 412 lost bytes", if the world counts what the faults have met.
  std::function<std::string()> describe_evidence = [] { return std::string(); };
  // Called once, when the servers are ready, and before anything has asked which clients they get.
  std::function<void()> end_boot = [] {};
};

// One run of a server's script, for `sim` and `real` alike. It leads through the phases, acts as
// the nodes' service manager, and gives the verdict. The world runs the processes, reports what
// they do through the functions note_*(), and calls step().
//
// Invariants: the phase only advances, and the first failure ends the run. A server that has ended
// either has a cause for that, or is that failure. A restart policy is no cause of a fatal signal.
class ScriptRun {
 public:
  // In kRecovery the faults are healed. In kEnding the clients know that, and finish.
  enum class Phase { kStart, kPreflight, kFaults, kRecovery, kEnding };

  explicit ScriptRun(ScriptWorld world);

  // -- script_phases.cc
  // Without this, the run stays in kStart. The nemesis outlives the last call of any function.
  void lead(scenarios::Nemesis& nemesis) { nemesis_ = &nemesis; }
  // Call it at least every 50 ms.
  void step();
  // The final phase begins as soon as the preflight has passed.
  void skip_faults() { skips_faults_ = true; }
  Phase phase() const { return phase_; }
  // When that phase has begun.
  std::optional<TrueTime> began(Phase phase) const;
  // Before the faults: "waits until app, db are ready".
  std::string describe_boot() const;
  // A program asks for a time without faults.
  void stop_faults(Duration time);
  bool are_faults_stopped() const { return now() < faults_stopped_until_; }
  // For Cluster::is_ready_for().
  bool may_begin(const scenarios::Fault& fault) const;
  // After the faults: whether each node serves that has to.
  bool has_recovered() const;
  bool has_finished() const;
  // A failure, or the end of the time for the final phase.
  bool must_stop() const;
  const std::optional<programs::Failure>& failure() const { return failure_; }
  // The text of a failure that the user has to correct, and that is no verdict about the server.
  std::optional<std::string> mistake() const;
  // The world calls it once, while the nodes are as the run has left them.
  void stop();

  // -- script_nodes.cc
  bool may_start(NodeId node) const;
  // Before each start but the first.
  void note_restart(NodeId node);
  // The server has ended, but not by a kill. `was_asked`: after SIGTERM. `log` is its output, and
  // `stacks` are those of programs::stacks_of_end().
  void note_exit(NodeId node, ProcessEnd end, bool was_asked, std::string_view log,
                 frames::Stacks stacks);
  // The same if a fatal signal has ended another process of the server than its first one.
  void note_crash_of_child(NodeId node, ProcessEnd end, std::string_view log,
                           frames::Stacks stacks);
  void note_disk_fault(NodeId node, const scenarios::DiskFault& fault);
  // A call of the node has failed with EIO.
  void note_io_error(NodeId node);
  // The node soon restarts, because many servers read their files only at their start.
  void note_damage(NodeId node);
  void note_mistake(NodeId node, scenarios::FaultKind kind);
  void note_end_of_mistake(NodeId node, bool is_undone);
  // A start writes settings and logs, so only later writes show where a server keeps its data.
  bool counts_writes_of(NodeId node) const;
  // To a file that no loss of power reaches. REQUIRES: counts_writes_of().
  void note_write_elsewhere(NodeId node, const std::string& path);
  void set_own_fault(const scenarios::Fault& fault, NodeId node, bool begins);
  bool has_own_fault_struck(const scenarios::Fault& fault) const;
  // Whether the undoing of a fault is still under way.
  bool is_curing() const;
  // The nodes that need not serve, because they have ended or refuse their clients after damage.
  std::set<NodeId> lost_nodes() const;
  // Whether no node with damaged files refuses its clients at the moment.
  bool do_damaged_nodes_serve() const;
  // Whether the node may refuse its clients, so that each step looks at its readiness.
  bool is_suspect(NodeId node) const { return is_damaged(node) || nodes_.at(node).had_io_error; }

  // -- script_verdict.cc
  // The periods of the faults. Those have struck that are known to have reached the server.
  std::vector<scenarios::FaultPeriod> evident_periods() const;
  // For Cluster::has_met().
  bool has_met(const scenarios::Fault& fault) const;
  // Makes the periods and the tallies of the result agree with the evidence.
  void count_evidence(scenarios::RunResult& result) const;
  // What keeps the run from finishing, the most telling first.
  std::vector<scenarios::Stall> stalls() const;
  // Why faults that were made have tested nothing.
  std::optional<std::string> doubt() const;
  // These two run the script's check, if it has one, with its files in `folder`. `run` waits for a
  // command. Errors of the first: kInvalid, if the check cannot start or would never run; kIo.
  using RunToEnd = std::function<Result<ProcessEnd>(const ChildOptions&)>;
  Status try_own_check(const Result<std::string>& folder, const RunToEnd& run) const;
  // REQUIRES of the following: stop().
  std::vector<checker::Report> run_own_check(const Result<std::string>& folder,
                                             const RunToEnd& run) const;
  // Adds the checks, the verdict and the cautions to a result that has its history and tallies.
  // REQUIRES: the clients are those of the script.
  void judge(const checker::CheckOptions& options, std::vector<checker::Report> own_reports,
             bool is_interrupted, scenarios::RunResult& result) const;
  // Those that also hold with the clients of a store.
  std::vector<std::string> cautions_about_nodes(const scenarios::RunResult& result) const;

 private:
  struct NodeState {
    TrueTime started = {};
    // These are about the process of that start.
    bool was_ready = false;
    bool had_disk_errors = false;  // a call has failed with EIO, or the disk was full
    bool had_io_error = false;
    std::optional<std::string> exit = {};  // how it has ended
    bool is_exit_by_policy = false;        // no fault has caused it
    std::optional<TrueTime> restarts_at = {};

    bool has_disk_errors = false;
    bool is_disk_full = false;
    std::optional<scenarios::FaultKind> mistake = {};  // the latest, unless it was undone
    bool is_mistake_open = false;                      // the operator may still undo it
    bool may_refuse = false;
    std::map<std::uint32_t, OwnFault> own_faults = {};

    bool has_own_fault() const;
  };

  const ServerFile& file() const { return script_.file(); }
  CommandRun* tests() const { return world_.clients.tests.get(); }
  TrueTime now() const { return world_.cluster.now(); }
  Duration quiet_time() const { return milliseconds(world_.scenario.quiet_ms); }
  // For so long after the last fault, a damaged node may be busy with its repair.
  Duration repair_time() const { return quiet_time() / 3; }
  std::string log_of(const std::string& name) const { return world_.folder + "/" + name + ".log"; }
  bool were_faults_stopped_too_long() const;
  void fail(programs::Failure failure);

  void enter(Phase phase);
  bool may_begin_preflight();
  void follow_start();
  void follow_first_command();
  void follow_preflight();
  void begin_faults();
  void follow_faults();
  void follow_ending();

  void supervise(NodeId node, NodeState& state);
  bool has_cause_to_end(NodeId node, ProcessEnd end, std::string_view log) const;
  bool is_damaged(NodeId node) const;
  bool refuses_clients(NodeId node) const;

  bool has_lost_all_nodes() const;
  bool had_fault_of_disk() const;
  std::string describe_writes_elsewhere() const;
  std::optional<scenarios::Violation> find_standstill() const;
  std::optional<std::string> find_untested(const scenarios::RunResult& result) const;
  Result<OwnCheckEnd> call_own_check(const RunToEnd& run, const std::string& commands,
                                     const std::string& folder) const;
  void doubt_durability(bool is_promised, scenarios::RunResult& result) const;
  std::vector<std::string> list_cautions(const checker::CheckOptions& options,
                                         const scenarios::RunResult& result) const;

  const ScriptWorld world_;
  ScriptObserver& script_ = world_.script;
  scenarios::Stages& stages_ = world_.recorder.stages();
  scenarios::Nemesis* nemesis_ = nullptr;
  std::map<NodeId, NodeState> nodes_;
  Phase phase_ = Phase::kStart;
  std::map<Phase, TrueTime> began_;
  std::uint64_t restarts_by_policy_ = 0;
  bool skips_faults_ = false;
  TrueTime faults_stopped_until_;
  bool were_faults_done_ = false;       // at the last step
  std::optional<TrueTime> idle_since_;  // when all clients had used up their operations
  std::map<std::string, NodeId> writers_elsewhere_;  // by path
  std::optional<programs::Failure> failure_;
  // Set by stop().
  bool is_stopped_ = false;
  bool has_finished_in_time_ = false;
  std::optional<scenarios::Violation> standstill_;
};

// The text of a failure before the first fault. The logs are in `folder`.
std::string explain_early_failure(const programs::Failure& failure, const std::string& folder);

}  // namespace plumbline::harness
