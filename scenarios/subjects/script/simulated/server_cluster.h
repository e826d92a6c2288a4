#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "real/asio/loop.h"
#include "scenarios/processes/hosts/extra_logs.h"
#include "scenarios/run/encounters.h"
#include "scenarios/run/sim_cluster.h"
#include "scenarios/run/temporary_folder.h"
#include "scenarios/subjects/command/crash_points/call_log.h"
#include "scenarios/subjects/command/crash_points/finding.h"
#include "scenarios/subjects/common/assertions/tally.h"
#include "scenarios/subjects/common/failures/inspectable.h"
#include "scenarios/subjects/common/failures/remarks.h"
#include "scenarios/subjects/script/script_run.h"
#include "scenarios/subjects/script/simulated/call_counts.h"
#include "scenarios/subjects/script/simulated/host_commands.h"
#include "scenarios/subjects/script/simulated/prepared_server.h"
#include "scenarios/subjects/script/test_templates.h"

namespace plumbline::servers {

using scenarios::Fault;
using scenarios::FaultKind;

// The node whose crash points `plumbline crash` checks.
inline constexpr NodeId kCrashedNode{1};

// What one run does about them. It has no other faults, and is the same up to its first point.
struct CrashRun {
  using Points = std::vector<scenarios::CrashPoint>;

  Points points = {};
  const sim::DiskState* disk = nullptr;  // if any, the last point leaves it in place of its own
  // If any, it gets the calls after the last point: those of the work, or of the recovery.
  crash::CallLog* log = nullptr;
  // For a run that has failed after these points.
  std::function<std::optional<crash::Finding>(const Points&, const crash::IsKnown&)> explain = {};
};

// Unchanged servers on simulated hosts. A host stays up when its server ends by itself.
//
// This class supplies the processes and the evidence of faults. harness::ScriptRun has the phases,
// the restarts and the verdict, as on real processes.
class ServerCluster final : public scenarios::SimCluster, public programs::InspectableHosts {
 public:
  ServerCluster(const scenarios::System& system, const scenarios::Scenario& scenario,
                sim::Options options, std::shared_ptr<const PreparedServer> server,
                std::optional<CrashRun> crash_run = {});
  ~ServerCluster() override;

  // Runs until the faults would begin. Errors: kInvalid, with what the user has to correct.
  Status run_preflight();
  // What the programs have read from the machine so far.
  std::map<std::string, std::uint64_t> inputs() const;

  // -- server_cluster.cc: nodes and their faults.
  void start_everything() override;
  bool can(FaultKind kind) const override;
  bool is_up(NodeId node) const override { return SimCluster::is_up(node) && !has_halted(node); }
  bool has_halted(NodeId node) const override {
    return simulation().is_up(node) && nodes_state_.at(node).has_ended;
  }
  void start(NodeId node) override;
  void wipe(NodeId node) override;
  scenarios::Group* group() override { return script_; }
  void pause_client(std::uint32_t client, bool begins) override;
  void set_own_fault(const Fault& fault, NodeId node, bool begins) override {
    run_->set_own_fault(fault, node, begins);
  }
  bool has_own_fault_struck(const Fault& fault) const override {
    return run_->has_own_fault_struck(fault);
  }
  void write_cores(NodeId node) override { commands_->host(node).write_cores(); }
  std::unique_ptr<hosts::Process> execute(NodeId node, const std::string& line,
                                          TakeOutput take_output) override;

  // -- server_containers.cc
  bool plan_replacement(const Fault& fault, NodeId node) override;

  // -- server_disks.cc
  void set_disk_fault(NodeId node, const scenarios::DiskFault& fault) override;
  void power_loss(NodeId node) override;
  bool rot(NodeId node, scenarios::Structure where, const Key& which) override;
  bool truncate_file(NodeId node, std::int64_t bytes, const Key& which) override;
  std::uint64_t damages(NodeId node) const override;
  void end_mistake(NodeId node, bool undo) override;

  // -- server_crashes.cc
  void crash_at_call(const Fault& fault, UniqueFunction<void(NodeId)> struck) override;
  // For PreparedServer::start_ranks, after the preflight.
  std::map<NodeId, std::uint64_t> start_ranks() const;

  // -- server_commands.cc
  // After the preflight.
  void describe_commands(PreparedServer& server) const;

  // -- server_crash_points.cc
  const sim::DiskState* crashed_disk() const override { return crashed_ ? &*crashed_ : nullptr; }

  // -- server_phases.cc
  bool take_over_phases(scenarios::Nemesis& nemesis,
                        const std::function<void()>& end_faults) override;
  std::optional<NodeId> leader() const override { return leader_from({}); }
  std::optional<NodeId> leader_from(NodeId node) const override;
  bool is_ready_for(const Fault& fault) override {
    return Cluster::is_ready_for(fault) && run_->may_begin(fault);
  }
  bool has_failed_over(const Fault& fault) const override;
  bool has_met(const Fault& fault) const override;
  void fault_started(const Fault& fault) override;
  bool has_recovered(const std::set<NodeId>& /*outside*/) const override {
    return run_ && run_->has_recovered();
  }
  void at_end() override;

  // -- server_verdict.cc
  void after_event(NodeId node) override;
  std::string describe(NodeId node) const override;
  std::string status_of(NodeId node) const override { return describe(node); }
  std::vector<scenarios::Stall> stalls(const std::set<NodeId>& /*outside*/) const override {
    return run_ ? run_->stalls() : std::vector<scenarios::Stall>();
  }
  checker::CheckResult check_history(const checker::CheckOptions& options) const override;
  void add_to(scenarios::RunResult& result) const override;
  void revise_faults(scenarios::RunResult& result) const override;
  void revise_verdict(scenarios::RunResult& result) const override;
  std::vector<scenarios::AssertionResult> asserted() const override { return tally_.results(); }
  std::map<std::string, std::string> further_files() const override;

 private:
  static constexpr const char* kLogFolder = "nodes";
  static constexpr std::uint64_t kSeedOfPreflight = 0;
  using Phase = harness::ScriptRun::Phase;
  struct NodeState {
    std::unique_ptr<harness::Command> server;
    TrueTime started;
    bool has_ended = false;                 // by itself
    frames::Stacks crash;                   // that has ended it
    std::size_t log_begins = 0;             // the output of this start
    UniqueFunction<void()> on_orderly_end;  // if it was asked to end
    std::uint64_t truncations = 0;
    harness::ExtraLogs logs;
    CallCounts calls;
    bool is_set_up = false;  // the script's setup() has ended, and its files are durable
    bool is_starting = true;
    // CallCounts::ranks() of its latest complete start, and of this one.
    std::uint64_t start_ranks = 0;
    std::uint64_t ranks_so_far = 0;
    std::uint64_t picked_rank = 0;  // at which a fault may strike this start
    bool has_written_in_service = false;
    // Of a container.
    bool is_start_due = false;  // when it has stopped
    bool is_replacement_due = false;
    bool is_upgraded = false;   // from its next start on
    bool runs_upgrade = false;  // since its last start
    bool has_outlasted_grace = false;
    bool leads_the_test = false;
  };
  struct WaitingCrash {
    Fault fault;
    TrueTime since;
    UniqueFunction<void(NodeId)> struck;
  };

  const harness::ServerFile& file() const { return server_->file; }
  // Its services have the versions that run at the moment.
  const harness::ServerFile& present_file() const { return script_->file(); }
  bool has_script_clients() const { return scenarios::has_script_clients(scenario()); }
  bool has_test_commands() const;
  // For what only the simulator meets, such as a call without a model. Ends the run after this
  // event. Only the first failure counts.
  void fail(programs::Failure failure);
  std::optional<programs::Failure> failure() const {
    return failure_ || !run_ ? failure_ : run_->failure();
  }

  Status open_hosts();
  void start_observers();
  std::unique_ptr<Node> make_node(World& world) override;
  std::unique_ptr<Node> make_client(const scenarios::Workload& workload,
                                    scenarios::ClientContext context) override;
  bool may_start(NodeId node) const override { return script_->is_in_service(node); }
  void launch_if_due(NodeId node);
  void wind_down(NodeId node, UniqueFunction<void()> done) override;
  void server_ended(NodeId node);
  std::string_view log_of(NodeId node) const;
  std::string_view log_of_start(NodeId node) const;
  bool names_callers() const;

  void stop_container(NodeId node, UniqueFunction<void()> done);
  bool is_stopping(NodeId node) const;
  void replace_container(NodeId node);
  void note_out_of_memory(NodeId node, std::int64_t bytes);
  std::vector<std::string> cautions_about_containers() const;

  void insert_prepared_disks();
  sim::Area area_of(scenarios::Structure where) const override;
  bool may_go_missing(const std::string& path) const override;
  bool can_afford(FaultKind kind, NodeId node) const override;
  void disk_changed(NodeId node, FaultKind kind, bool undone) override;
  std::optional<std::string> choose_file(NodeId node, const Key& which);
  void note_write(NodeId node, const std::string& path);

  void begin_counting(NodeId node);
  void before_file_call(NodeId node, const sim::FileCall& call);
  bool may_crash(NodeId node, const WaitingCrash& crash) const;
  bool picks(NodeId node, const Fault& fault, const CallCounts::Counted& call);

  // `next` is null at the end of the work, or of the recovery.
  void reach_crash_point(const sim::FileCall* next);
  void watch_crash_points();
  void lose_power_at(const scenarios::CrashPoint& point);
  void judge_crash_point(scenarios::RunResult& result) const;

  // server_records.cc
  void take_record(NodeId host, std::string_view line);

  std::vector<harness::CommandFolder> command_folders(const hosts::RootOf& root_of) const;
  Result<harness::TestTemplates> find_templates();
  void declare_commands(const harness::TestTemplates& templates);
  void prepare_commands();

  // server_boot.cc
  void begin_shared_boot();
  void park_boot();
  void end_boot();
  void start_generator();

  void begin_run();
  void follow_logs();
  void watch();
  bool is_leader_awaited() const;
  bool is_readiness_read() const;
  harness::Questions questions_for(NodeId node) const;

  void judge(scenarios::RunResult& result) const;
  Result<harness::ProcessEnd> run_own_check(const scenarios::TemporaryFolder& folder,
                                            harness::ChildOptions command) const;
  Status try_own_check() const;
  void judge_by_script(scenarios::RunResult& result) const;
  // After the run, because it may end their programs.
  frames::Stacks take_stacks(const scenarios::RunResult& result) const;

  const std::shared_ptr<const PreparedServer> server_;
  programs::Remarks remarks_;
  assertions::Tally tally_{simulation()};
  std::shared_ptr<HostCommands> commands_;
  real::EventLoop idle_loop_;  // ScriptClients has to name one
  harness::ScriptClients script_clients_{idle_loop_};
  const scenarios::System script_system_;
  harness::ScriptObserver* script_ = nullptr;
  scenarios::Observer* store_observer_ = nullptr;  // null with the clients of a script
  bool has_made_mistake_ = false;
  std::map<NodeId, NodeState> nodes_state_;
  std::vector<supervisor::HostLayout> layouts_;  // empty until a container is replaced
  std::uint32_t last_address_ = 0;               // that a new container has got
  scenarios::Nemesis* nemesis_ = nullptr;
  std::function<void()> end_faults_;
  std::unique_ptr<harness::ScriptRun> run_;          // null until the hosts are open
  std::optional<scenarios::Encounters> encounters_;  // likewise
  std::vector<WaitingCrash> waiting_crashes_;
  std::map<std::uint32_t, std::string> crash_texts_;  // by the id of the fault
  const std::optional<CrashRun> crash_run_;
  std::size_t points_passed_ = 0;          // of crash_run_
  std::optional<std::int64_t> calls_ = 0;  // since the last of those; none after the end
  std::optional<sim::DiskState> crashed_;  // as that point has left it
  mutable std::string crash_json_;         // set by the verdict
  bool is_in_shared_boot_ = false;
  bool were_ready_ = false;
  bool is_interrupted_ = false;
  std::optional<programs::Failure> failure_;
};

}  // namespace plumbline::servers
