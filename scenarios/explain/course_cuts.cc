#include "scenarios/explain/course_cuts.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "nodes/base/parse_number.h"
#include "scenarios/campaign/futures.h"
#include "scenarios/explain/simpler_runs.h"
#include "scenarios/spec/scenario_file.h"
#include "scenarios/workload/timetable.h"

namespace plumbline::scenarios {
namespace {

// So long before its moment, a fault begins to wait for it. The first bears small changes of the
// run, and the second cannot meet an earlier moment.
constexpr Duration kTriggerLeads[] = {milliseconds(20), microseconds(1)};

bool has_waits(const Fault& fault) {
  return fault.await_recovery_ms || fault.await_failover_ms || fault.await_effect_ms;
}

Duration in_whole_us(Duration time) { return microseconds(time.ns / 1'000); }

// A further try of a kind that has not reached the server has an id of its own.
std::optional<Fault> find_plan(const RunFile& run, const Course::Period& period) {
  std::optional<Fault> model;
  for (const Fault& fault : run.scenario.faults) {
    if (fault.id == period.fault) return fault;
    if (fault.kind == period.kind) model = fault;
  }
  if (model) model->id = period.fault;
  return model;
}

Fault fix_fault(Fault fault, const Course::Period& period, Duration faults_ended, Duration lead) {
  const bool is_at_call = fault.kind == FaultKind::kCrashAtCall;
  fault.await_recovery_ms = fault.await_failover_ms = fault.await_effect_ms = std::nullopt;
  if (is_at_call && !fault.only.empty()) return fault;  // it waits for a start
  if (!period.was_triggered) fault.trigger.reset();
  if (!fault.trigger) fault.nodes = period.nodes;
  const Duration before = fault.trigger ? lead + fault.trigger->delay
                          : is_at_call  ? lead
                                        : Duration();
  fault.at = in_whole_us(std::max(Duration(), period.started - before));
  if (fault.duration.ns > 0) {
    fault.duration =
        in_whole_us(period.ended ? *period.ended - period.started
                                 : std::max(fault.duration, faults_ended - period.started));
  }
  return fault;
}

RunFile fix_faults(RunFile run, const Course& course, Duration lead) {
  std::map<std::uint32_t, Fault> fixed;  // of a fault that has begun again, the last start counts
  for (const Course::Period& period : course.faults) {
    if (const std::optional<Fault> plan = find_plan(run, period))
      fixed[period.fault] = fix_fault(*plan, period, course.faults_ended, lead);
  }
  erase_faults(run, [](const Fault&) { return true; });
  Scenario& scenario = run.scenario;
  Duration end = course.faults_ended;
  for (const auto& [id, fault] : fixed) {
    end = std::max(end, fault.stays ? fault.at : fault.at + fault.duration);
    scenario.faults.push_back(fault);
  }
  const auto whole_ms = [](Duration time) { return (time.ns + 999'999) / 1'000'000; };
  scenario.duration_ms += whole_ms(end) - whole_ms(faults_end(scenario));
  for (Fault& fault : scenario.faults) {
    if (fault.stays) fault.duration = milliseconds(scenario.duration_ms) - fault.at;
  }
  return run;
}

void add_if_new(std::vector<RunFile>& runs, RunFile next, const RunFile& run) {
  const Scenario& last = runs.empty() ? run.scenario : runs.back().scenario;
  if (next.scenario != last && next.scenario != run.scenario && problem_of(next.scenario).empty())
    runs.push_back(std::move(next));
}

}  // namespace

// Waits postpone the plan, so a planned time is never later than the real one.
std::vector<RunFile> earlier_ends(const RunFile& run, const Course& course) {
  if (!course.faults_began) return {};
  std::set<Duration> ends;
  Duration postponed;
  for (const Course::Period& period : course.faults) {
    const auto fault = std::ranges::find(run.scenario.faults, period.fault, &Fault::id);
    if (fault == run.scenario.faults.end() || fault->kind == FaultKind::kPreempt) continue;
    const bool is_over = period.ended && *period.ended <= course.last_sign;
    const Duration end = fault->stays ? fault->at : fault->at + fault->duration;
    if (is_over && has_waits(*fault)) postponed = *period.ended - end;
    if (!is_over) ends.insert(has_waits(*fault) ? end : std::max(end, period.started));
  }
  ends.insert(course.last_sign - postponed);
  std::vector<RunFile> runs;
  for (const Duration end : ends) {
    RunFile shorter = run;
    end_faults_at(shorter, std::max(Duration(), end));
    add_if_new(runs, std::move(shorter), run);
  }
  return runs;
}

std::vector<RunFile> with_fixed_faults(const RunFile& run, const Course& course) {
  std::vector<RunFile> runs;
  if (!course.faults_began || std::ranges::none_of(run.scenario.faults, has_waits)) return runs;
  for (const Duration lead : kTriggerLeads) add_if_new(runs, fix_faults(run, course, lead), run);
  return runs;
}

void list_operations(RunFile& run, const Course& course) {
  const bool was_listed = listed_operations(run).has_value();
  std::map<std::string, std::uint64_t> old;
  for (const Override& item : run.overrides) old[item.key] = item.value;
  std::erase_if(run.overrides, [](const Override& item) { return item.key.starts_with("op."); });
  run.overrides.push_back({kUnlistedOperations.text(), 0});
  for (const Course::Operation& op : course.operations) {
    const auto enabled = old.find(operation_key(op.client, op.number));
    if (enabled != old.end() && enabled->second == 0) continue;
    const auto list = [&](const Key& purpose, std::optional<std::uint64_t> value) {
      const std::string key = purpose.with(op.client).with(op.number).text();
      if (was_listed) value = old.contains(key) ? std::optional(old.at(key)) : std::nullopt;
      if (value) run.overrides.push_back({key, *value});
    };
    list(kOperationTime, static_cast<std::uint64_t>(op.at.ns));
    list(kOperationCall, op.call);
  }
}

std::optional<std::vector<ListedOperation>> listed_operations(const RunFile& run) {
  const std::string unlisted = kUnlistedOperations.text();
  const auto marker = std::ranges::find(run.overrides, unlisted, &Override::key);
  if (marker == run.overrides.end() || marker->value != 0) return std::nullopt;
  const std::string prefix = kOperationTime.text() + "/";
  std::vector<ListedOperation> listed;
  for (std::size_t i = 0; i < run.overrides.size(); ++i) {
    const std::string_view key = run.overrides[i].key;
    const std::size_t slash = key.find('/', prefix.size());
    if (!key.starts_with(prefix) || slash == std::string_view::npos) continue;
    const auto client =
        parse_number<std::uint64_t>(key.substr(prefix.size(), slash - prefix.size()));
    const auto number = parse_number<std::uint64_t>(key.substr(slash + 1));
    if (client && number) listed.push_back({*client, *number, i});
  }
  return listed;
}

}  // namespace plumbline::scenarios
