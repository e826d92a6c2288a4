#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>

#include "scenarios/processes/hosts/data_files.h"
#include "scenarios/processes/hosts/delay_line.h"
#include "scenarios/processes/hosts/extra_logs.h"
#include "scenarios/processes/hosts/host_clock.h"
#include "scenarios/processes/hosts/loop_disk.h"
#include "scenarios/processes/hosts/stray_writes.h"
#include "scenarios/processes/launch/namespaces.h"
#include "scenarios/processes/launch/network_scripts.h"
#include "scenarios/processes/process_cluster.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/script/own_fault.h"

namespace plumbline::harness {

// A cluster in which each node has a host: its own processes, network, disk and clock. So faults
// need no help from the server.
//
// The calling thread moves into new namespaces for network and mounts, and stays there.
class HostCluster final : public ProcessCluster {
 public:
  // REQUIRES: check_hosts(). Otherwise as ProcessCluster::open().
  static Result<std::unique_ptr<ProcessCluster>> open(real::EventLoop& loop,
                                                      const scenarios::Scenario& scenario,
                                                      ProcessClusterOptions options);
  ~HostCluster() override;

  Status start_nodes(Duration limit) override;
  Status finish() override;
  bool is_damaged(NodeId node) const override { return hosts_.at(node).has_rot; }
  bool is_lost(NodeId node) const override;
  void note_log_line(NodeId node, const std::string& line) override;
  std::string describe_hosts() const override;

  bool can(FaultKind kind) const override;
  void start(NodeId node) override;
  void kill(NodeId node) override;
  void power_loss(NodeId node) override;
  void pause(NodeId node) override;
  void resume(NodeId node) override;
  void set_link(NodeId from, NodeId to, const scenarios::LinkFault& fault) override;
  void reset_connections(NodeId node) override;
  void set_clock_drift(NodeId node, std::int64_t ppm) override;
  void step_wall_clock(NodeId node, Duration by) override;
  void freeze_wall_clock(NodeId node, bool frozen) override;
  void set_disk_fault(NodeId node, const scenarios::DiskFault& fault) override;
  bool rot(NodeId node, scenarios::Structure where, const Key& which) override;
  void wipe(NodeId node) override;
  bool truncate_file(NodeId node, std::int64_t bytes, const Key& which) override;

  bool copy_disk(const Fault& fault, NodeId node) override;
  bool may_make_mistake(const Fault& fault, NodeId node) const override;
  void make_mistake(const Fault& fault, NodeId node) override;
  void end_mistake(NodeId node, bool undo) override;

 private:
  struct Host {
    std::unique_ptr<LoopDisk> disk;
    std::unique_ptr<HostClock> clock;
    std::unique_ptr<Namespaces> namespaces;
    LinkFaults incoming = {};
    LinkFaults outgoing = {};
    TrueTime resets_until = {};
    // The scripts that are in force.
    std::string filter = filter_script({}, false);
    std::string delays = delay_script({});
    // Reasons for which the node may stop itself.
    TrueTime full_until = {};
    bool has_rot = false;
    bool has_mistake = false;
    // Since when its writes show where it keeps its data (ScriptRun::counts_writes_of()).
    std::filesystem::file_time_type ready_at = std::filesystem::file_time_type::max();
    StrayWrites stray_writes = {};
    bool is_dead = false;  // all its processes were killed
    TrueTime filter_since = {};
    // Damaged files that the server has not read yet, each with the number of the fault's period.
    std::set<std::pair<std::filesystem::path, std::size_t>> unread = {};
    ExtraLogs logs = {};
    // While its writes counted.
    bool has_written_data = false;
    bool has_written_disk = false;  // anywhere on it
    bool had_mistake = false;       // at any time
  };

  HostCluster(real::EventLoop& loop, const scenarios::Scenario& scenario,
              ProcessClusterOptions options)
      : ProcessCluster(loop, scenario, std::move(options)) {}

  Status place(StoreProcess::Options& process) override;
  Status open_links() override { return {}; }
  std::string data_of(NodeId node) const override;
  void place_command(NodeId host, ChildOptions& command) override;
  bool has_evidence(std::size_t period) const override;
  void look_at_hosts() override;

  bool has_clock_faults() const;
  void find_clock_readers();
  Status run_sibling(Duration limit);
  void run_for(Duration time);
  // Leaves the host without processes, and with a disk that works.
  void clear_host(NodeId node);
  Status mount_state(NodeId node);
  void apply_links();
  void allow_halts(NodeId node);
  void watch_calm();
  void empty_other_folders(NodeId node);
  void pass_on_orderly_ends();
  void check(const Status& done);
  void aside(const std::function<Status()>& work) { check(while_clients_run(work)); }
  DataFiles exposed_files(NodeId node) const;
  // `harm` returns the place, if it has found one.
  bool damage(NodeId node, const std::function<std::optional<std::string>(const DataFiles&)>& harm);

  // host_evidence.cc
  // For the faults that need it, were in force at that time, and strike one of the nodes.
  void note_evidence(scenarios::Evidence evidence, const std::set<NodeId>& nodes, TrueTime at);
  void count_packets(NodeId node);
  void look_for_evidence();
  void look_at_damage(NodeId node);
  void look_for_data(NodeId node);
  void note_stray_writes(NodeId node, const std::set<std::string>& paths);
  void copy_logs(NodeId node);

  std::map<NodeId, Host> hosts_;
  DelayLine delays_{loop(), options().seed};
  bool are_clocks_read_ = false;
  // When the nodes were first seen recovered after the last fault, and the last start.
  std::optional<TrueTime> calm_since_;
  TrueTime last_start_;
  std::uint64_t mistakes_ = 0;
  std::set<std::size_t> reached_;  // the numbers of the periods with evidence
  TrueTime looked_at_;
  std::set<std::string> errors_;  // the notes of the operations before `answered_`
  std::size_t answered_ = 0;
  Status failure_;  // the first fault that this machine could not make
};

}  // namespace plumbline::harness
