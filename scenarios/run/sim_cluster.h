#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/client/recorder.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/run/excuses.h"
#include "scenarios/run/memory_check.h"
#include "scenarios/run/run_result.h"
#include "scenarios/run/violation.h"
#include "scenarios/system/system.h"
#include "sim/disk/disk_state.h"
#include "sim/world.h"

namespace plumbline::scenarios {

// The cluster of a drawn scenario, in the simulator: the nodes of a system and the clients of its
// workloads, each a node of one simulation. Node ids of clients begin where kFirstClient says, so
// that a trace shows at once who is who.
//
// What this class knows of the nodes, it knows from the functions of the System. A kind of system
// that has more to say (members, a leader, structures on disk) has a class of its own below this.
class SimCluster : public Cluster {
 public:
  static constexpr std::uint32_t kFirstClient = 101;
  static constexpr std::uint16_t kClientPort = 7070;

  // REQUIRES: the scenario is drawn, and the system has what it names. Both outlive the cluster.
  SimCluster(const System& system, const Scenario& scenario, sim::Options options);

  const System& system() const { return system_; }
  const Scenario& scenario() const { return scenario_; }
  sim::Simulation& simulation() { return simulation_; }
  const sim::Simulation& simulation() const { return simulation_; }
  Recorder& recorder() { return recorder_; }
  const Recorder& recorder() const { return recorder_; }
  // The event in which the history got a call or an answer with this time, or 0.
  std::uint64_t event_recorded_at(TrueTime time) const;
  const std::vector<ClientSlot>& clients() const { return slots_; }
  const std::vector<Server>& servers() const { return servers_; }
  bool all_clients_done() const;
  // From now on clients take their last reads.
  void set_faults_over() { faults_over_ = true; }
  virtual void start_everything();
  // A cluster whose nodes take an unknown time for their start and their recovery returns true. It
  // then arms the nemesis, calls `end_faults`, and aborts the simulation when the time is up.
  virtual bool take_over_phases(Nemesis& /*nemesis*/, const std::function<void()>& /*end_faults*/) {
    return false;
  }
  // Starts a client that was done again. From now on, clients know only this server.
  void continue_client(std::uint32_t client, const Server& server);
  // Restarts a client that is done, so that it does its last round again.
  void recall_client(std::uint32_t client);

  // What was done to a disk so far: calls failed, which excuses a node for halting; bytes were
  // changed or all taken, which may excuse it for what its disk no longer keeps of its promises.
  bool disk_was_tormented(NodeId node) const;
  // A fault keeps its disk from growing.
  bool has_limited_disk(NodeId node) const { return limited_.contains(node); }
  bool disk_was_damaged(NodeId node) const { return damages(node) > 0; }
  // How often the disk was changed; a wipe is more than once.
  virtual std::uint64_t damages(NodeId node) const;
  bool disk_was_wiped(NodeId node) const { return wiped_.count(node) != 0; }
  // It has a sibling's disk, or lacks a file that it can still get back. It may halt meanwhile.
  bool has_open_mistake(NodeId node) const { return open_mistakes_.contains(node); }

  const std::vector<FaultPeriod>& fault_periods() const { return periods_; }

  // Judges are const, but what they use is counted.
  Excuses& excuses() const { return excuses_; }

  // -- Checks, called by SimRun.
  MemoryCheck& memory() { return memory_; }
  virtual void after_event(NodeId node);
  // Takes its place while the nodes rest before a restore, after which the history goes on.
  virtual void after_event_at_rest(NodeId /*node*/) {}
  virtual void message_sent(NodeId /*from*/, std::string_view /*kind*/, BytesView /*payload*/) {}
  virtual void at_end() {}
  // The first violation of an invariant. The simulation was aborted then.
  virtual std::optional<Violation> violation() const { return violation_; }
  // What a report shows of these checks.
  virtual void add_to(RunResult& /*result*/) const {}
  virtual checker::CheckResult check_history(const checker::CheckOptions& options) const {
    return checker::check_history(recorder_.history(), options);
  }
  // Before the verdict: takes back the faults that were made, but have not reached the nodes.
  virtual void revise_faults(RunResult& /*result*/) const {}
  // Has the last word, for failures that only the cluster sees.
  virtual void revise_verdict(RunResult& /*result*/) const {}
  // Of the programs of the run, so far.
  virtual std::vector<AssertionResult> asserted() const { return {}; }
  // Further files for the directory of the run, by their paths in it.
  virtual std::map<std::string, std::string> further_files() const { return {}; }
  // With crash points: the disk as the crash has left it, before any recovery.
  virtual const sim::DiskState* crashed_disk() const { return nullptr; }
  // The run continues under another seed.
  virtual void note_future() {}
  // One line about a node that is up.
  virtual std::string describe(NodeId node) const;
  // A few words about a node that is up, which rarely change: "leader, term 3".
  virtual std::string status_of(NodeId node) const;

  // -- For reload_check.h. REQUIRES: the node is up.
  virtual std::vector<MemoryPart> memory_of(NodeId node) const {
    return system_.memory ? system_.memory(*simulation_.node(node)) : std::vector<MemoryPart>();
  }
  // Asks the node to store its state in the form that a start loads, such as a snapshot. It is
  // called again, for a limited time, until it returns true.
  virtual bool save_memory(NodeId /*node*/) { return true; }

  // -- For service_check.h.
  // Whether the system's manual promises service while a quorum is healthy.
  virtual bool promises_service() const { return false; }
  // Whether the node runs, counts in quorums, and has no fault of its processor or its disk.
  virtual bool is_healthy(NodeId node) const;
  // Whether clients must be served while exactly these nodes are healthy and reach each other.
  virtual bool must_serve(const std::set<NodeId>& healthy) const {
    return 2 * healthy.size() > nodes_.size();
  }
  // Whether the others may wait for this node when it is slow, as for a leader.
  virtual bool may_hold_up_others(NodeId /*node*/) const { return true; }
  // Whether a fault has begun or ended on this link since that time.
  bool has_link_changed(NodeId from, NodeId to, TrueTime since) const;

  // For strict runs: false for a spare, and for a node that joins or has left.
  virtual bool is_in_service(NodeId node);

  // The kind of state that the nodes are in (System::signature). By default: how many are up.
  virtual std::uint64_t signature() const;

  // -- Recovery. `outside` are the nodes that need not recover, because a fault on them stays.
  // Whether something was done to the node that justifies a halt for this reason.
  virtual bool may_halt(NodeId node, const std::string& reason) const;
  virtual bool has_recovered(const std::set<NodeId>& outside) const;
  // What has not, the most telling first.
  virtual std::vector<Stall> stalls(const std::set<NodeId>& outside) const;
  // Called again and again while terms must stand still: an election that nothing called for.
  virtual std::optional<std::string> new_election(const std::set<NodeId>& /*outside*/) {
    return std::nullopt;
  }
  // Whether so many disks are damaged that the system may refuse to go on, and has said so.
  virtual bool has_stopped_for_damage() const { return false; }

  bool can(FaultKind kind) const override;
  TrueTime now() const override { return simulation_.now(); }
  void at(TrueTime when, UniqueFunction<void()> call) override;
  void plan_fault(std::uint32_t fault, TrueTime when, UniqueFunction<void()> begin) override {
    planned_faults_[fault] = simulation_.schedule(when, std::move(begin));
  }
  void unplan_fault(std::uint32_t fault) override { simulation_.cancel(planned_faults_.at(fault)); }
  KeyedRandom& random() override { return simulation_.random(); }
  const std::vector<NodeId>& nodes() const override { return nodes_; }
  std::int64_t zone_of(NodeId node) const override { return scenario_.cluster.zone_of(node.value); }
  bool is_up(NodeId node) const override {
    return simulation_.is_up(node) && ending_.count(node) == 0;
  }
  void start(NodeId node) override;
  void kill(NodeId node) override { simulation_.kill(node); }
  void terminate(NodeId node) override;
  void kill_in_disk_call(NodeId node) override;
  void power_loss(NodeId node) override { simulation_.power_loss(node); }
  void pause(NodeId node) override { simulation_.pause(node); }
  void resume(NodeId node) override { simulation_.resume(node); }
  void set_processor_percent(NodeId node, std::uint64_t percent) override;
  void set_link(NodeId from, NodeId to, const LinkFault& fault) override;
  void reset_connections(NodeId node) override { simulation_.reset_connections(node); }
  void set_bandwidth(NodeId node, std::uint64_t bytes_per_second) override {
    simulation_.set_bandwidth(node, bytes_per_second);
  }
  void set_clock_drift(NodeId node, std::int64_t ppm) override;
  void step_wall_clock(NodeId node, Duration by) override { simulation_.step_wall_clock(node, by); }
  void freeze_wall_clock(NodeId node, bool frozen) override;
  void set_disk_fault(NodeId node, const DiskFault& fault) override;
  bool rot(NodeId node, Structure where, const Key& which) override;
  void damage_next_call(NodeId node, FaultKind kind, Structure where, const Key& which) override;
  void spare(NodeId node, const Key& which) override { simulation_.spare(node, which); }
  bool was_damaged(const Key& which) const override;
  void wipe(NodeId node) override;
  bool copy_disk(const Fault& fault, NodeId node) override;
  bool may_make_mistake(const Fault& fault, NodeId node) const override;
  void make_mistake(const Fault& fault, NodeId node) override;
  void end_mistake(NodeId node, bool undo) override;
  bool has_halted(NodeId node) const override {
    return !simulation_.is_up(node) && !simulation_.halted(node).empty();
  }
  Moments* moments() override { return moments_.get(); }
  void restart_client(std::uint32_t client) override;
  void fault_started(const Fault& fault) override;
  void fault_ended(const Fault& fault, bool struck) override;

 protected:
  View view() const;
  // What System::recovered gets.
  virtual View view_without(const std::set<NodeId>& outside) const;
  // Whether failed calls or a full disk justify a halt for this reason.
  bool may_halt_for_disk(NodeId node, const std::string& reason) const;
  virtual std::unique_ptr<Node> make_node(World& world);
  virtual std::unique_ptr<Node> make_client(const Workload& workload, ClientContext context);
  virtual bool may_start(NodeId /*node*/) const { return true; }
  // Asks a node that is up to end in good order; `done` is called when it may be killed.
  virtual void wind_down(NodeId /*node*/, UniqueFunction<void()> done) { done(); }
  // Where on its disk a node keeps the structure, and whether it has any of it.
  virtual sim::Area area_of(Structure /*where*/) const { return {}; }
  virtual bool has_any(NodeId /*node*/, Structure /*where*/) const { return true; }
  // For a node that starts as a new one.
  void empty_disk(NodeId node);

  // -- Mistakes of an operator.
  // Whether the store promises to survive this one now. If not, the fault waits and asks again. By
  // default all nodes must be up, and none may have an open mistake.
  virtual bool can_afford(FaultKind kind, NodeId node) const;
  virtual bool may_go_missing(const std::string& /*path*/) const { return true; }
  // Called after the change, while the node is down. `undone`: it has its disk or its files back.
  virtual void disk_changed(NodeId /*node*/, FaultKind /*kind*/, bool /*undone*/) {}
  // The disk of this node in another store. A class that overrides this also allows the kind in
  // can().
  virtual sim::DiskState sibling_disk(NodeId node, std::uint64_t seed);

 private:
  struct OpenMistake {
    FaultKind kind = FaultKind::kMissingFile;
    sim::DiskState own_disk;
    sim::Names removed;
  };

  bool has_usual_disk(NodeId node) const;
  void add_clients();

  const System& system_;
  const Scenario& scenario_;
  sim::Simulation simulation_;
  MemoryCheck memory_;
  std::map<TrueTime, std::uint64_t> recorded_events_;
  Recorder recorder_;
  std::vector<NodeId> nodes_;
  std::vector<Server> servers_;
  std::vector<Server> servers_of_clients_;
  std::vector<ClientSlot> slots_;
  bool faults_over_ = false;
  std::set<NodeId> tormented_;
  std::set<NodeId> limited_;
  std::set<NodeId> with_disk_fault_;
  std::set<NodeId> with_slow_processor_;
  std::map<std::pair<NodeId, NodeId>, TrueTime> link_changes_;  // the last of each link
  std::set<NodeId> wiped_;
  std::map<NodeId, std::map<std::uint32_t, sim::DiskState>> old_copies_;  // by fault
  std::map<NodeId, OpenMistake> open_mistakes_;
  std::set<NodeId> ending_;  // were asked to, and were not started since
  std::map<NodeId, std::int64_t>
      own_drift_;  // of a node whose clock was tormented: what it goes back to
  std::map<std::uint32_t, sim::EventHandle> planned_faults_;
  std::vector<FaultPeriod> periods_;
  std::optional<Violation> violation_;
  std::shared_ptr<Moments> moments_;
  mutable Excuses excuses_{*this};
};

}  // namespace plumbline::scenarios
