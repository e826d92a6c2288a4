#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "real/asio/asio_world.h"
#include "real/asio/loop.h"
#include "scenarios/client/recorder.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/processes/command_records.h"
#include "scenarios/processes/link_proxy.h"
#include "scenarios/processes/peer_gate.h"
#include "scenarios/processes/store_process.h"
#include "scenarios/processes/timetable.h"
#include "scenarios/run/run_result.h"
#include "scenarios/subjects/script/client_process.h"
#include "scenarios/subjects/script/script_observer.h"
#include "scenarios/system/group_observer.h"
#include "scenarios/system/system.h"

namespace plumbline::harness {

using scenarios::Fault;
using scenarios::FaultKind;

class ScriptRun;

struct ProcessClusterOptions {
  const scenarios::System* system = nullptr;  // outlives the cluster
  std::string program;    // of the nodes; empty: this program, as run_node() (node_process.h)
  std::string directory;  // for data and logs; made when it is missing
  std::string plant;      // switched on in each process; empty: none
  bool trace = false;     // processes tell everything in their logs
  std::uint64_t seed = 0;
  // Servers that run already. If there are any, no process is started, and no fault is possible.
  std::vector<Address> targets;
  // A shell command that starts one server of etcd's API, in place of `program`. Its placeholders
  // are those of launch_commands(). REQUIRES: the system has an observer.
  std::string launch;
  // The program is not ours, so only the observer knows when it is ready. `launch` implies this.
  bool is_foreign = false;
  bool on_hosts = false;    // for RealRun: see hosts/host_cluster.h
  bool keeps_data = false;  // of hosts: their data is copied to `directory` at the end
  // If it is set, the nodes begin with this program. A fault whose id is at least `first_upgrade`
  // gives its nodes `program`. RealRun adds those faults.
  std::string former_program = {};
  std::uint32_t first_upgrade = UINT32_MAX;
  Declarations declared = {};              // by the script, if the nodes are those of one
  std::function<bool()> interrupted = {};  // ends the wait for the start of the nodes
  std::string script_folder = {};          // hosts share it, also if it lies in /tmp
};

// False if no cluster of the system's processes can make this kind. For the leader and the members,
// only the running cluster knows for sure (ProcessCluster::can).
bool may_make(const scenarios::System& system, FaultKind kind);

// The cluster of a drawn scenario as processes of this machine: a process for each node of a
// system, on loopback, and the clients of its workloads as nodes of this process.
//
// A kill is SIGKILL, terminate SIGTERM, a pause SIGSTOP; each direction between two nodes goes
// through a proxy of ours. Faults of disks, clocks and single packets need a HostCluster.
//
//   <directory>/n1/       data of node 1          <directory>/n1.log   what its processes said
//   <directory>/c1/       files of client 1
class ProcessCluster : public scenarios::Cluster {
 public:
  static constexpr std::uint32_t kFirstClient = 101;

  // Starts nothing yet. Errors: kInvalid, kIo; the detail is one line. REQUIRES: a drawn scenario
  // that the system knows; the loop outlives the cluster.
  static Result<std::unique_ptr<ProcessCluster>> open(real::EventLoop& loop,
                                                      const scenarios::Scenario& scenario,
                                                      ProcessClusterOptions options);
  ~ProcessCluster() override;

  // Starts all processes, waits until each serves clients, and begins to observe them. Errors:
  // kInvalid with what a process said before it ended, kIo when one is not ready in `limit`.
  virtual Status start_nodes(Duration limit);
  // After the run. Errors: kIo if a fault could not be made, so that a verdict would be wrong.
  virtual Status finish() { return {}; }
  // Whether a fault has changed or cut a file of the node.
  virtual bool is_damaged(NodeId /*node*/) const { return false; }
  // Whether the node has halted over damage that no start repairs.
  virtual bool is_lost(NodeId /*node*/) const { return false; }
  std::set<NodeId> lost_nodes() const;
  // Whether the undoing of a fault is still under way.
  virtual bool is_curing() const;
  // After the run: why a fault that has struck has tested nothing.
  virtual std::optional<std::string> doubt() const;
  // fault_periods(), of which those have struck that are known to have reached a script's server.
  virtual std::vector<scenarios::FaultPeriod> evident_periods() const;
  virtual void note_log_line(NodeId /*node*/, const std::string& /*line*/) {}
  // For each host, the command of the shell that enters it.
  virtual std::string describe_hosts() const { return {}; }
  // EventLoop::run_until(), which also makes the calls that the timetable leaves to its owner.
  void run_until(const std::function<bool()>& done, Duration limit);
  // From now on, a slow step of a fault does not stop the clients. The caller must use run_until().
  void keep_clients_running();
  // Ends the clients and completes the history.
  void stop_clients();
  // Null unless the nodes are those of a script, and are started.
  ScriptObserver* script() const { return script_; }
  ScriptRun* script_run() const { return script_run_.get(); }
  // "leader", "ready", "not ready", "up", "paused", "removed" or "down".
  std::string role_of(NodeId node) const;
  void start_clients();
  // Clients finish the operation they are at, and take their last reads.
  void let_clients_finish();
  bool all_clients_done() const;

  real::EventLoop& loop() { return loop_; }
  scenarios::Recorder& recorder() { return recorder_; }
  CommandRecords& records() { return records_; }
  const std::vector<client::Server>& servers() const { return servers_; }
  const std::vector<scenarios::ClientSlot>& clients() const { return slots_; }
  const std::vector<scenarios::FaultPeriod>& fault_periods() const { return periods_; }
  // REQUIRES of both: the nodes are started.
  bool has_recovered();
  std::string describe_nodes();
  StoreProcess& process(NodeId node);
  // What went wrong with a process that was left in peace; the first such.
  struct Death {
    std::string sentence;
    bool by_signal = false;
    NodeId node = {};
  };
  std::optional<Death> unexpected_death();
  // What ends a run before its first fault: a death, or a function of the script that cannot work.
  std::optional<std::string> mistake_at_start();

  bool can(FaultKind kind) const override;
  TrueTime now() const override { return timetable_.now(); }
  void at(TrueTime when, UniqueFunction<void()> call) override {
    timetable_.at(when, std::move(call));
  }
  KeyedRandom& random() override { return random_; }
  const std::vector<NodeId>& nodes() const override { return nodes_; }
  std::int64_t zone_of(NodeId node) const override { return scenario_.cluster.zone_of(node.value); }
  bool is_up(NodeId node) const override;
  std::optional<NodeId> leader() const override;
  std::optional<NodeId> leader_from(NodeId node) const override;
  bool is_ready_for(const Fault& fault) override;
  bool has_failed_over(const Fault& fault) const override;
  bool has_met(const Fault& fault) const override;
  void start(NodeId node) override;
  void kill(NodeId node) override;
  void terminate(NodeId node) override;
  void kill_in_disk_call(NodeId node) override { kill(node); }
  void power_loss(NodeId node) override { kill(node); }
  void pause(NodeId node) override;
  void resume(NodeId node) override;
  void set_processor_percent(NodeId, std::uint64_t) override {}
  void set_link(NodeId from, NodeId to, const scenarios::LinkFault& fault) override;
  void reset_connections(NodeId node) override;
  void set_clock_drift(NodeId, std::int64_t) override {}
  void step_wall_clock(NodeId, Duration) override {}
  void freeze_wall_clock(NodeId, bool) override {}
  void set_disk_fault(NodeId, const scenarios::DiskFault&) override {}
  bool rot(NodeId, scenarios::Structure, const Key&) override { return false; }
  void damage_next_call(NodeId, FaultKind, scenarios::Structure, const Key&) override {}
  void spare(NodeId, const Key&) override {}
  bool was_damaged(const Key&) const override { return false; }
  void wipe(NodeId node) override;
  bool has_halted(NodeId node) const override { return processes_.at(node)->has_halted(); }
  scenarios::Group* group() override { return group_; }
  void restart_client(std::uint32_t client) override;
  void pause_client(std::uint32_t client, bool begins) override;
  void set_own_fault(const Fault& fault, NodeId node, bool begins) override;
  bool has_own_fault_struck(const Fault& fault) const override;
  void fault_started(const Fault& fault) override;
  void fault_ended(const Fault& fault, bool struck) override;

 protected:
  ProcessCluster(real::EventLoop& loop, const scenarios::Scenario& scenario,
                 ProcessClusterOptions options);
  static Result<std::unique_ptr<ProcessCluster>> prepare(std::unique_ptr<ProcessCluster> cluster);
  virtual Status place(StoreProcess::Options& /*process*/) { return {}; }
  // Without proxies, the nodes call each other directly.
  virtual Status open_links();
  virtual std::string data_of(NodeId node) const { return directory_of(scenarios::name_of(node)); }
  virtual void place_command(NodeId /*host*/, ChildOptions& /*command*/) {}
  // For the run of a script: ScriptWorld::has_evidence, and what comes before each step.
  virtual bool has_evidence(std::size_t period) const { return periods_[period].struck; }
  virtual void look_at_hosts() {}
  ScriptClients& script_clients() { return script_clients_; }
  // Does `work`, which blocks and touches nothing that a client or an observer does.
  Status while_clients_run(const std::function<Status()>& work);
  void end_processes();
  // For the report: where the fault that has begun last has struck.
  void note_place(std::string place) { periods_.back().met.push_back(std::move(place)); }
  const scenarios::Scenario& scenario() const { return scenario_; }
  const ProcessClusterOptions& options() const { return options_; }
  bool are_faults_over() const { return faults_over_; }

 private:
  using Link = std::pair<NodeId, NodeId>;
  struct ClientNode {
    Incarnation incarnation;
    std::unique_ptr<trace::Sink> log;
    std::unique_ptr<real::AsioWorld> world;
  };

  Status add_nodes();
  Status set_arguments();
  Status open_gates();
  Status launch_commands();
  bool is_launched() const { return !options_.launch.empty(); }
  bool is_foreign() const { return is_launched() || options_.is_foreign; }
  bool all_are_ready(const std::vector<NodeId>& nodes);
  // Null when the system has none.
  const scenarios::Observer* observer() const;
  Status observe();
  void begin_script_run(Duration start_within);
  void follow_script();
  void report_exit(NodeId node);
  Status start_process(NodeId node);
  void start_client(scenarios::ClientSlot& slot);
  std::string directory_of(const std::string& name) const {
    return options_.directory + "/" + name;
  }

  real::EventLoop& loop_;
  const scenarios::Scenario scenario_;
  ProcessClusterOptions options_;
  KeyedRandom random_;
  Timetable timetable_;
  scenarios::Recorder recorder_;
  CommandRecords records_;
  ScriptClients script_clients_{loop_};
  ScriptObserver* script_ = nullptr;
  trace::NullSink silent_;
  fiber::StackPool stacks_;
  std::vector<NodeId> nodes_;
  std::map<NodeId, std::unique_ptr<StoreProcess>> processes_;
  std::map<Link, std::unique_ptr<LinkProxy>> links_;
  std::map<NodeId, std::unique_ptr<PeerGate>> gates_;  // of launched servers
  std::vector<client::Server> servers_;
  std::vector<scenarios::ClientSlot> slots_;
  std::map<std::uint32_t, ClientNode> client_nodes_;
  std::unique_ptr<real::AsioWorld> observer_;
  scenarios::GroupObserver* group_ = nullptr;  // the observer, if it changes members
  bool faults_over_ = false;
  bool keeps_clients_running_ = false;
  std::vector<scenarios::FaultPeriod> periods_;
  std::unique_ptr<ScriptRun> script_run_;
};

}  // namespace plumbline::harness
