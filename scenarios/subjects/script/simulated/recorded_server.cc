#include "scenarios/subjects/script/simulated/recorded_server.h"

#include <functional>
#include <utility>

#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/subjects/command/crash_points/cause.h"
#include "scenarios/subjects/command/crash_points/saved_case.h"

namespace plumbline::servers {

using scenarios::RunResult;

RecordedServer::RecordedServer(scenarios::System system, scenarios::Scenario scenario,
                               std::shared_ptr<const PreparedServer> server)
    : system_(std::move(system)), scenario_(std::move(scenario)), server_(std::move(server)) {}

// The seed of a campaign only numbers the disks, which all belong to the same run.
std::unique_ptr<ServerCluster> RecordedServer::cluster_for(CrashRun crash_run,
                                                           const scenarios::System& system,
                                                           const scenarios::Scenario& scenario,
                                                           sim::Options options) const {
  options.seed = 1;
  return std::make_unique<ServerCluster>(system, scenario, std::move(options), server_,
                                         std::move(crash_run));
}

std::unique_ptr<scenarios::SimCluster> RecordedServer::make_cluster(
    const scenarios::System& system, const scenarios::Scenario& drawn, sim::Options options) {
  const scenarios::CrashSpec& spec = *drawn.program->server->crash;
  return cluster_for({.points = spec.missing.empty() ? spec.points : CrashRun::Points(),
                      .explain = std::bind_front(&RecordedServer::explain, this)},
                     system, drawn, std::move(options));
}

RunResult RecordedServer::run(const CrashRun& crash_run) const {
  scenarios::System system = system_;
  system.make_cluster = std::bind_front(&RecordedServer::cluster_for, this, crash_run);
  scenarios::SimRun one({.system = &system,
                         .scenario = scenario_,
                         .trace = {.keep = sim::TraceMemory::Keep::kNothing}});
  one.run();
  return one.judge();
}

RecordedServer::Recording RecordedServer::record_after(const CrashRun::Points& points) const {
  const auto first = std::make_shared<std::optional<RunResult>>();
  const auto fill = [this, points, first](crash::CallLog& log) {
    RunResult result = run({.points = points, .log = &log});
    if (!*first) *first = std::move(result);
  };
  const auto log = std::make_shared<crash::CallLog>(
      fill, points.empty() ? crash::kPagesOfWork : crash::kPagesOfRecovery);
  if ((*first)->verdict == scenarios::RunVerdict::kPass) return {log, {}};
  std::string text = "the run is no pass even without a crash: " + (*first)->sentence +
                     "; try sim --server --faults none";
  for (const std::string& caution : (*first)->cautions) text += "\nnote: " + caution;
  return {log, Error{Errc::kInvalid, text}};
}

Status RecordedServer::record() {
  if (!work_) work_ = record_after({});
  if (!work_->passes || !work_->log->calls().empty()) return work_->passes;
  return Error{Errc::kInvalid,
               "the server changes no file, so there is nothing to check; let it keep its data in "
               "$DATA, or set HOST_FOLDERS"};
}

std::shared_ptr<crash::CallLog> RecordedServer::recover(const scenarios::CrashPoint& point) const {
  const Recording recovery = record_after({point});
  return recovery.passes ? recovery.log : nullptr;
}

scenarios::CrashSeed RecordedServer::draw(std::uint64_t seed) {
  if (!record()) return {};
  if (!plan_) {
    plan_.emplace(work_->log, server_->hosts.folder, /*fails_calls=*/false,
                  std::bind_front(&RecordedServer::recover, this));
  }
  return plan_->draw(seed);
}

void RecordedServer::find_saved_case(scenarios::CrashSpec& saved) {
  // A case keeps the number of its disks if it is repeated as it was drawn.
  const bool is_unchanged =
      saved.is_second_run && !saved.points.empty() && saved.points.back().disks;
  if (is_unchanged || !record()) return;
  const auto fails = [this](const CrashRun::Points& points, crash::CallLog& /*log*/) {
    return !scenarios::kind_of_failure(run({.points = points})).empty();
  };
  const std::string search = "plumbline crash --server " +
                             harness::quote_for_shell(scenario_.program->command.front()) +
                             " --workload " + scenario_.workloads.front().kind;
  crash::find_saved_case({work_->log, server_->hosts.folder,
                          std::bind_front(&RecordedServer::recover, this), fails, search},
                         saved);
}

std::optional<crash::Finding> RecordedServer::explain(CrashRun::Points points,
                                                      const crash::IsKnown& is_known) {
  const scenarios::CrashPoint last = points.back();
  points.pop_back();
  if (points.empty() && !record()) return std::nullopt;
  const Recording before = points.empty() ? *work_ : record_after(points);
  const auto crashed = before.passes ? crash::crash_at(*before.log, last) : std::nullopt;
  if (!crashed) return std::nullopt;
  const auto is_wrong = [&](const sim::DiskState& disk, std::size_t point) {
    CrashRun trial{.points = points, .disk = &disk};
    trial.points.push_back({static_cast<std::int64_t>(point)});
    return !scenarios::kind_of_failure(run(trial)).empty();
  };
  return crash::explain_power_loss(*before.log, last.calls, *crashed, is_wrong, is_known,
                                   /*is_recovery=*/!points.empty(), server_->hosts.folder);
}

}  // namespace plumbline::servers
