#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/run/sim_cluster.h"
#include "scenarios/subjects/command/command_host.h"
#include "scenarios/subjects/command/crash_points/finding.h"
#include "scenarios/subjects/command/crash_points/real_steps.h"
#include "scenarios/subjects/command/prepared_command.h"
#include "scenarios/subjects/common/assertions/tally.h"
#include "scenarios/subjects/common/failures/inspectable.h"

namespace plumbline::commands {

// One run of a plain command, on one host and without clients. It is one of four:
// - Without crash points, the command runs, and its exit status is the verdict.
// - For a loss of power, only the check runs, on a disk that comes from the recorded work.
// - For a failing call, the work runs with that failure, and the check then runs on each distinct
//   disk of crash::Afterwards.
// - For a failed preflight, only the errand runs that has failed there.
class CommandCluster final : public scenarios::SimCluster, public programs::InspectableHosts {
 public:
  CommandCluster(const scenarios::System& system, const scenarios::Scenario& scenario,
                 sim::Options options, std::shared_ptr<PreparedCommand> command);
  ~CommandCluster() override;

  void start_everything() override;
  bool take_over_phases(scenarios::Nemesis& nemesis,
                        const std::function<void()>& end_faults) override;
  bool can(scenarios::FaultKind kind) const override;
  bool has_recovered(const std::set<NodeId>& /*outside*/) const override { return true; }
  checker::CheckResult check_history(const checker::CheckOptions& /*options*/) const override {
    return {};
  }
  void add_to(scenarios::RunResult& result) const override;
  void revise_verdict(scenarios::RunResult& result) const override;
  std::vector<scenarios::AssertionResult> asserted() const override { return tally_.results(); }
  std::map<std::string, std::string> further_files() const override;
  const sim::DiskState* crashed_disk() const override {
    return crashed_ ? &crashed_->disk : nullptr;
  }
  void write_cores(NodeId /*node*/) override { booted().write_cores(); }
  std::unique_ptr<hosts::Process> execute(NodeId node, const std::string& line,
                                          TakeOutput take_output) override;

 private:
  hosts::Host& booted() { return static_cast<hosts::Host&>(*simulation().node(kHostNode)); }
  const scenarios::CrashSpec& crash() const { return *scenario().program->server->crash; }
  // Only an errand starts the host.
  bool may_start(NodeId /*node*/) const override { return false; }
  std::unique_ptr<Node> make_node(World& world) override { return host_->boot(world); }

  void share_start(hosts::Options& options);
  void check_power_loss();
  void fail_call();
  void add_disk(crash::Afterwards afterwards, sim::DiskState disk);
  void check_next_disk();
  void end_with(Outcome outcome);
  void give_up(std::string reason);
  void judge_test(scenarios::RunResult& result) const;
  void judge_check(scenarios::RunResult& result) const;
  crash::Finding explain(const crash::IsKnown& is_known) const;
  crash::RealSteps real_steps(const crash::Cause& cause) const;

  const std::shared_ptr<PreparedCommand> command_;
  assertions::Tally tally_{simulation()};  // with crash points, only the failures of the work
  std::optional<CommandHost> host_;
  scenarios::Nemesis* nemesis_ = nullptr;
  std::function<void()> end_faults_;
  std::shared_ptr<crash::CallLog> log_;  // of the work or the recovery that was hit
  std::optional<crash::CrashedDisk> crashed_;
  // After a failed call: the disks that are left to check, the hashes of all, and the present one.
  std::deque<std::pair<crash::Afterwards, sim::DiskState>> disks_;
  std::set<std::uint64_t> seen_;
  crash::Afterwards afterwards_ = crash::Afterwards::kRestart;
  std::string printed_;
  std::optional<Outcome> last_;
  std::string untested_;  // why the case does not exist
  mutable std::string crash_json_;
  mutable std::string steps_json_;
};

}  // namespace plumbline::commands
