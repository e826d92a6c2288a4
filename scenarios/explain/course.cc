#include "scenarios/explain/course.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "checker/check.h"
#include "nodes/base/json/json.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/run/check_options.h"
#include "scenarios/run/identity.h"
#include "scenarios/workload/generated_client.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kLookAtRunEvery = milliseconds(50);
constexpr std::size_t kFirstCheckAfter = 20;  // operations

// Follows the progress of the clients from outside, so that other runs pay nothing for it.
class OperationWatch {
 public:
  struct Span {
    std::uint32_t client = 0;
    std::uint64_t number = 0;
    TrueTime from;
    TrueTime until = TrueTime::never();
  };

  // A client raises its limit for a number that is no operation of the workload.
  void look(const SimCluster& cluster) {
    for (const ClientSlot& slot : cluster.clients()) {
      const std::int64_t limit = slot.spec.operations.high;
      Progress& seen = clients_.try_emplace(slot.id, Progress{0, limit}).first->second;
      if (seen.next == slot.next_operation) continue;
      if (seen.open) spans_[*seen.open].until = cluster.now();
      const bool counts = seen.limit == limit && std::cmp_less_equal(slot.next_operation, limit);
      seen = {slot.next_operation, limit};
      if (!counts) continue;
      seen.open = spans_.size();
      spans_.push_back({slot.id, slot.next_operation - 1, cluster.now()});
    }
  }
  const std::vector<Span>& spans() const { return spans_; }

 private:
  struct Progress {
    std::uint64_t next = 0;
    std::int64_t limit = 0;
    std::optional<std::size_t> open = {};
  };

  std::map<std::uint32_t, Progress> clients_;
  std::vector<Span> spans_;
};

checker::CheckResult check_so_far(const SimCluster& cluster) {
  const Scenario& scenario = cluster.scenario();
  checker::CheckOptions options = check_options(scenario, std::nullopt, cluster.system().check);
  if (!scenario.program->levels.empty()) options.level = scenario.program->levels.front();
  return checker::check_history(cluster.recorder().history(), options);
}

// Ends the run if its history has that violation.
std::optional<RunResult> break_off_at(SimRun& run, const std::string& identity) {
  const checker::CheckResult checked = check_so_far(run.cluster());
  const checker::Report* const finding = checked.finding();
  if (checked.verdict != checker::Verdict::kInvalid || finding->witness.empty()) return {};
  const auto judge = [&, violation = violation_of(*finding, checked)](RunResult result) {
    result.verdict = RunVerdict::kViolation;
    result.property = violation.property;
    result.cause = violation.cause;
    result.at = std::min(violation.at, run.cluster().now());
    result.checked = checked;
    return result;
  };
  if (identity_of(run.cluster().scenario(), kind_of_failure(judge({}))) != identity) return {};
  return judge(run.break_off());
}

std::set<std::uint64_t> witness_of(const RunResult& result) {
  const checker::Report* const finding = result.checked.finding();
  if (finding == nullptr || result.verdict != RunVerdict::kViolation ||
      result.property == kAssertionProperty)
    return {};
  std::set<std::uint64_t> witness(finding->witness.begin(), finding->witness.end());
  witness.erase(witness.lower_bound(result.history.operations.size()), witness.end());
  return witness;
}

TrueTime find_last_sign(const RunResult& result, TrueTime faults_ended) {
  TrueTime last = result.at <= faults_ended ? result.at : TrueTime();
  for (const std::uint64_t index : witness_of(result)) {
    const checker::Operation& op = result.history.operations[index];
    const TrueTime sign{op.returned_at <= faults_ended.ns ? op.returned_at : op.invoked_at};
    if (sign <= faults_ended) last = std::max(last, sign);
  }
  return last;
}

// With a rate, an operation has no pause of its own, but waits for its turn.
bool has_rate(const Scenario& scenario) {
  return scenario.options.contains(kRateOption) && scenario.option(kRateOption) > 0;
}

// A watch is a process that no client has, so it counts for each client.
// Empty for a release, which belongs to its acquisition.
std::optional<Course::Operation> describe_operation(const OperationWatch::Span& span,
                                                    const SimCluster& cluster,
                                                    const checker::History& history,
                                                    const std::set<std::uint64_t>& witness,
                                                    TrueTime began) {
  Course::Operation described{span.client, span.number, std::max(Duration(), span.from - began)};
  const auto& all = history.operations;
  bool is_first = true;
  for (auto op = std::ranges::lower_bound(all, span.from.ns, {}, &checker::Operation::invoked_at);
       op != all.end() && op->invoked_at < span.until.ns; ++op) {
    const auto index = static_cast<std::uint64_t>(op - all.begin());
    const bool is_own = op->process == span.client;
    if (is_own || op->function == checker::Function::kWatch)
      described.is_witness |= witness.contains(index);
    if (!is_own || !std::exchange(is_first, false)) continue;
    if (op->function == checker::Function::kRelease) return std::nullopt;
    if (op->function == checker::Function::kOwn) described.call = index;
    if (has_rate(cluster.scenario())) described.at = TrueTime{op->invoked_at} - began;
  }
  return described;
}

void add_operations(const OperationWatch& watch, const RunFile& file, const SimCluster& cluster,
                    const RunResult& result, Course& course) {
  std::map<std::string, std::uint64_t> overrides;
  for (const Override& item : file.overrides) overrides[item.key] = item.value;
  const auto is_off = [&](const std::string& key) {
    return overrides.contains(key) && overrides.at(key) == 0;
  };
  const bool is_listed = is_off(kUnlistedOperations.text());
  const std::set<std::uint64_t> witness = witness_of(result);
  for (const OperationWatch::Span& span : watch.spans()) {
    if (is_off(operation_key(span.client, span.number))) continue;
    // Some workloads take further numbers for their ending, which no list can remove.
    if (is_listed && !overrides.contains(kOperationTime.with(span.client).with(span.number).text()))
      continue;
    const auto operation = describe_operation(span, cluster, result.history, witness,
                                              TrueTime{} + *course.faults_began);
    if (operation) course.operations.push_back(*operation);
  }
}

Course describe_times(const RunResult& result, TrueTime began, TrueTime faults_ended) {
  Course course{.faults_began = began - TrueTime{},
                .faults_ended = faults_ended - began,
                .last_sign = std::max(began, find_last_sign(result, faults_ended)) - began};
  for (const FaultPeriod& period : result.fault_periods) {
    const Fault& fault = period.fault;
    course.faults.push_back(
        {fault.id, fault.kind, period.started - began, {}, fault.nodes, fault.trigger.has_value()});
    if (period.ended != TrueTime::never()) course.faults.back().ended = period.ended - began;
  }
  return course;
}

nlohmann::json json_of(const Course& course) {
  nlohmann::json json = {{"began", course.faults_began.value_or(Duration()).ns},
                         {"ended", course.faults_ended.ns},
                         {"last_sign", course.last_sign.ns},
                         {"early", course.has_failed_early},
                         {"faults", nlohmann::json::array()},
                         {"operations", nlohmann::json::array()}};
  for (const Course::Period& one : course.faults) {
    json["faults"].push_back({one.fault, one.kind, one.started.ns,
                              one.ended ? nlohmann::json(one.ended->ns) : nlohmann::json(),
                              one.nodes, one.was_triggered});
  }
  for (const Course::Operation& one : course.operations) {
    json["operations"].push_back({one.client, one.number, one.at.ns,
                                  one.call ? nlohmann::json(*one.call) : nlohmann::json(),
                                  one.is_witness});
  }
  return json;
}

class WatchedRun {
 public:
  WatchedRun(const Systems& systems, const RunFile& file)
      : file_(file), run_(prepare_trial(systems, file)) {
    if (!file.scenario.subject().has_hosts) return;
    watch_.look(cluster_);
    run_.set_observer([this] { watch_.look(cluster_); });
  }

  std::string answer(const EarlyStop& stop) {
    bool goes_on = true;
    // The checks together cost about three times as much as the last one.
    for (std::size_t checked = kFirstCheckAfter; goes_on && !is_in_final_phase();) {
      const std::size_t operations = cluster_.recorder().history().operations.size();
      if (!stop.identity.empty() && operations > checked + checked / 2) {
        checked = operations;
        if (const auto result = break_off_at(run_, stop.identity)) {
          nlohmann::json answer = describe(*result, cluster_.now(), /*was_healthy=*/false);
          answer.erase("hash");
          return dump_json_lossy(answer);
        }
      }
      goes_on = run_.run_to_time(cluster_.now() + kLookAtRunEvery);
    }
    const TrueTime faults_ended = cluster_.now();
    const bool is_healthy = goes_on && !cluster_.recorder().objection() &&
                            !has_failed_assertion() &&
                            check_so_far(cluster_).verdict != checker::Verdict::kInvalid;
    if (stop.if_healthy && is_healthy) return R"({"healthy": true})";
    run_.run();
    return dump_json_lossy(describe(run_.judge(), faults_ended, is_healthy));
  }

 private:
  bool is_in_final_phase() const {
    return file_.scenario.subject().has_hosts
               ? cluster_.recorder().stages().absent.has_value()
               : cluster_.now() >= TrueTime{} + final_phase_of(file_.scenario);
  }

  // Only the one that the file is about counts, because another one may fail in each run.
  bool has_failed_assertion() const {
    return std::ranges::any_of(cluster_.asserted(), [this](const AssertionResult& one) {
      return one.failure && is_assertion_with(file_.scenario, *one.failure, file_.identity);
    });
  }

  nlohmann::json describe(const RunResult& result, TrueTime faults_ended, bool was_healthy) const {
    nlohmann::json answer = parse_json_text(answer_with_result(result, cluster_));
    answer["healthy"] = was_healthy;
    const std::optional<TrueTime> began =
        file_.scenario.subject().has_hosts ? cluster_.recorder().stages().faults_began : TrueTime();
    if (!began) return answer;
    Course course = describe_times(result, *began, faults_ended);
    course.has_failed_early = !was_healthy && result.at != TrueTime() && result.at <= faults_ended;
    add_operations(watch_, file_, cluster_, result, course);
    answer["course"] = json_of(course);
    return answer;
  }

  const RunFile& file_;
  OperationWatch watch_;
  SimRun run_;
  SimCluster& cluster_ = run_.cluster();
};

}  // namespace

std::string operation_key(std::uint64_t client, std::uint64_t number) {
  return Key("op.enabled").with(client).with(number).text();
}

ForkPool::Job course_job(const Systems& systems, RunFile file, EarlyStop stop) {
  return [&systems, file = std::move(file), stop = std::move(stop)] {
    return WatchedRun(systems, file).answer(stop);
  };
}

Course course_of(const JobEnd& end) {
  const auto answer = parse_json_text(end.answer);
  if (!answer.is_object()) return {};
  const bool was_healthy = answer.value("healthy", false);
  if (!answer.contains("course")) return {was_healthy};
  const nlohmann::json& json = answer["course"];
  const auto time = [](const nlohmann::json& ns) { return nanoseconds(ns.get<std::int64_t>()); };
  Course course{was_healthy, time(json["began"]), time(json["ended"]), time(json["last_sign"]),
                json["early"].get<bool>()};
  for (const nlohmann::json& one : json["faults"]) {
    course.faults.push_back({one[0].get<std::uint32_t>(), one[1].get<FaultKind>(), time(one[2]),
                             one[3].is_null() ? std::nullopt : std::optional(time(one[3])),
                             one[4].get<std::vector<std::uint32_t>>(), one[5].get<bool>()});
  }
  for (const nlohmann::json& one : json["operations"]) {
    course.operations.push_back(
        {one[0].get<std::uint32_t>(), one[1].get<std::uint64_t>(), time(one[2]),
         one[3].is_null() ? std::nullopt : std::optional(one[3].get<std::uint64_t>()),
         one[4].get<bool>()});
  }
  return course;
}

}  // namespace plumbline::scenarios
