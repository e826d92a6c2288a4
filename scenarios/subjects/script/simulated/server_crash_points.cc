// The part of ServerCluster that records the crash points of a node, or loses power at them.

#include <algorithm>
#include <utility>

#include "scenarios/run/identity.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/subjects/common/failures/crash_report.h"
#include "scenarios/subjects/script/simulated/server_cluster.h"

namespace plumbline::servers {
namespace {

constexpr Duration kDownFor = milliseconds(1);

}  // namespace

// The work ends with the time of the clients, and a recovery when its node is ready.
void ServerCluster::watch_crash_points() {
  const std::optional<TrueTime> began = run_->began(Phase::kFaults);
  const bool has_ended = points_passed_ > 0 ? script_->is_ready(kCrashedNode)
                                            : began && now() >= *began + final_phase_of(scenario());
  if (has_ended) reach_crash_point(nullptr);
}

void ServerCluster::reach_crash_point(const sim::FileCall* next) {
  // setup_cluster() is not repeated after a crash.
  if (!calls_ || script_->is_setting_up()) return;
  const std::int64_t calls = (*calls_)++;
  if (next == nullptr) {
    calls_.reset();
    recorder().stages().paused.clear();
  }
  if (points_passed_ < crash_run_->points.size()) {
    const scenarios::CrashPoint& point = crash_run_->points[points_passed_];
    if (point.calls == calls) lose_power_at(point);
    return;
  }
  crash::CallLog* const log = crash_run_->log;
  if (log == nullptr) return;
  // A read, too, may show a client what the node must not lose afterwards.
  const auto acks = static_cast<std::uint64_t>(std::ranges::count(
      recorder().history().operations, checker::Outcome::kOk, &checker::Operation::outcome));
  const sim::DiskState& disk = simulation().disk(kCrashedNode);
  if (next == nullptr) return log->note_end(disk, now(), acks);
  if (!log->note_call(*next, disk, now(), acks)) simulation().abort_run("the end of a recording");
}

void ServerCluster::lose_power_at(const scenarios::CrashPoint& point) {
  std::optional<crash::CrashedDisk> crashed = crash::crash_copy_at(
      crash::without_temporary_files(simulation().disk(kCrashedNode)), point.disk);
  if (!crashed) return simulation().abort_run("a crash point without this disk");
  if (++points_passed_ == crash_run_->points.size() && crash_run_->disk != nullptr)
    crashed->disk = crash_run_->disk->copy();
  calls_ = 0;
  crashed_ = crashed->disk.copy();
  const Fault fault{.id = static_cast<std::uint32_t>(points_passed_),
                    .kind = FaultKind::kCrashAtCall,
                    .duration = kDownFor,
                    .nodes = {kCrashedNode.value},
                    .amount = point.calls + 1};
  fault_started(fault);
  simulation().cut_power(kCrashedNode, std::move(crashed->disk), std::move(crashed->losses));
  script_->forget(kCrashedNode);
  run_->skip_faults();
  // Until the node is ready, so that the calls of a recovery are not those of new requests.
  for (const scenarios::ClientSlot& slot : clients()) recorder().stages().paused.insert(slot.id);
  at(now() + kDownFor, [this, fault] {
    start(kCrashedNode);
    fault_ended(fault, /*struck=*/true);
  });
}

// One mistake has many symptoms, so the cause is the identity of the failure. Only a hang or a
// fatal signal is a mistake of its own.
void ServerCluster::judge_crash_point(scenarios::RunResult& result) const {
  CrashRun::Points points = crash_run_->points;
  if (scenarios::kind_of_failure(result).empty()) {
    const std::string missing = points_passed_ < points.size()
                                    ? "the server no longer leaves this disk, or does not repeat"
                                    : scenario().program->server->crash->missing;
    if (missing.empty() || result.verdict == scenarios::RunVerdict::kInfrastructure) return;
    return programs::replace_verdict(result, scenarios::RunVerdict::kIndeterminate, "vacuous",
                                     missing);
  }
  points.resize(points_passed_);
  if (!crash_run_->explain || !crashed_ || scenario().program->server->crash->is_second_run) return;
  const std::string property = "crash-consistency";
  const std::string detail = programs::detail_of_symptom(result);
  const auto found = crash_run_->explain(points, [&](const std::string& cause) {
    return programs::is_known_cause(scenario(), property, scenarios::with_detail(cause, detail));
  });
  if (!found) return;
  crash_json_ = found->json;
  result.cause = scenarios::with_detail(found->cause, detail);
  result.verdict = scenarios::RunVerdict::kViolation;
  result.property = property;
  result.sentence = "the server fails " + found->sentence + " The symptom: " + result.sentence;
  result.former_property.clear();
  programs::show_callers(found->callers, result);
}

}  // namespace plumbline::servers
