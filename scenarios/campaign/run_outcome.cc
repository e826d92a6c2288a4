#include "scenarios/campaign/run_outcome.h"

#include <algorithm>

#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "scenarios/campaign/crashes/diagnosis.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/run/identity.h"
#include "sim/vitals.h"

namespace plumbline::scenarios {
namespace {

std::string answer_with(const RunOutcome& outcome) {
  auto meetings = nlohmann::json::array();
  for (const auto& [fault, met] : outcome.meetings)
    meetings.push_back({fault, met.started.ns, met.names, met.picks});
  return dump_json_lossy(nlohmann::json({{"verdict", outcome.verdict},
                                         {"property", outcome.property},
                                         {"kind", outcome.kind},
                                         {"former_kind", outcome.former_kind},
                                         {"passes_otherwise", outcome.passes_otherwise},
                                         {"hash", outcome.trace_hash},
                                         {"at_ns", outcome.at.ns},
                                         {"events", outcome.events},
                                         {"meetings", meetings},
                                         {"logs", outcome.logs},
                                         {"operations_max", outcome.operations_max},
                                         {"event_limit_ns", outcome.event_limit.ns}}));
}

std::map<std::uint32_t, RunOutcome::Meeting> meetings_in(const nlohmann::json& answer) {
  std::map<std::uint32_t, RunOutcome::Meeting> meetings;
  for (const auto& met : answer.value("meetings", nlohmann::json::array())) {
    meetings[met[0].get<std::uint32_t>()] = {nanoseconds(met[1].get<std::int64_t>()),
                                             met[2].get<std::vector<std::string>>(),
                                             met[3].get<std::vector<std::string>>()};
  }
  return meetings;
}

}  // namespace

bool RunOutcome::failed() const {
  return !verdict.empty() && verdict != name_of(RunVerdict::kPass) &&
         verdict != name_of(RunVerdict::kIndeterminate);
}

bool RunOutcome::fails_like(const RunOutcome& other) const {
  const bool has_causes =
      (verdict == name_of(RunVerdict::kLiveness) || is_like_assertion(property) ||
       !detail_in(kind).empty() || !detail_in(other.kind).empty()) &&
      !kind.empty() && !other.kind.empty();
  return verdict == other.verdict && property == other.property &&
         (!has_causes || kind == other.kind);
}

std::string answer_with_result(const RunResult& result, const SimCluster& cluster) {
  const TrueTime at = result.at == TrueTime{} ? result.ended : std::min(result.at, result.ended);
  RunOutcome outcome{name_of(result.verdict), result.property, hex16(result.trace_hash),
                     at - TrueTime{}, result.events};
  outcome.kind = kind_of_failure(result);
  outcome.former_kind = former_kind_of_failure(result);
  outcome.logs = result.logs;
  outcome.passes_otherwise = result.passes_otherwise;
  for (const ClientSlot& slot : cluster.clients())
    outcome.operations_max =
        std::max(outcome.operations_max, static_cast<std::int64_t>(slot.next_operation));
  for (const FaultPeriod& period : result.fault_periods) {
    if (!period.met.empty())
      outcome.meetings[period.fault.id] = {period.started - TrueTime{}, period.met, period.picks};
  }
  return answer_with(outcome);
}

std::string answer_with_outcome(SimRun& run) {
  run.run();
  return answer_with_result(run.judge(), run.cluster());
}

std::string answer_as_variant(SimRun& run, const RunOutcome& failure) {
  const std::uint64_t events_max = std::max(kCompleteTraceEventsMax, 4 * failure.events);
  run.run_to_event(events_max);
  return run.simulation().events() < events_max ? answer_with_outcome(run) : "{}";
}

RunOutcome outcome_of(const JobEnd& end) {
  const auto answer = parse_json_text(end.answer);
  if (answer.is_object()) {
    return {answer.value("verdict", ""),
            answer.value("property", ""),
            answer.value("hash", ""),
            nanoseconds(answer.value("at_ns", std::int64_t{0})),
            answer.value("events", std::uint64_t{0}),
            nanoseconds(answer.value("event_limit_ns", std::int64_t{0})),
            meetings_in(answer),
            answer.value("kind", ""),
            answer.value("operations_max", std::int64_t{0}),
            answer.value("logs", decltype(RunOutcome::logs)()),
            answer.value("former_kind", ""),
            answer.value("passes_otherwise", false)};
  }
  if (end.how == JobEnd::How::kFinished || end.is_fault_of_machine()) return {};
  const Diagnosis found = diagnose(end);
  return {name_of(found.verdict),
          found.property,
          hex16(found.place.trace_hash),
          found.place.now - TrueTime{},
          found.place.event,
          end.has_hung() ? EventTimer::kInterval * 2 + end.longest_event * 4 : Duration{},
          {},
          kind_of_death(name_of(found.verdict), found.property)};
}

RunRequest prepare_trial(const Systems& systems, const RunFile& file) {
  select_plant(file.plant);
  RunRequest request = request_of(systems, file);
  request.trace.keep = sim::TraceMemory::Keep::kNothing;
  return request;
}

ForkPool::Job trial_job(const Systems& systems, RunFile file) {
  return [&systems, file = std::move(file)] {
    SimRun run(prepare_trial(systems, file));
    return answer_with_outcome(run);
  };
}

ForkPool::Job variant_job(const Systems& systems, RunFile file, const RunOutcome& failure) {
  return [&systems, file = std::move(file), failure] {
    SimRun run(prepare_trial(systems, file));
    return answer_as_variant(run, failure);
  };
}

Recording complete_recording(const Systems& systems, const RunFile& file, std::string directory) {
  Recording recording{request_of(systems, file), file, std::move(directory)};
  recording.request.trace.keep = sim::TraceMemory::Keep::kAll;
  return recording;
}

Result<RunOutcome> record_run(const Recording& recording) {
  const auto job = [&] {
    select_plant(recording.file.plant);
    GuardedRun run(recording.request,
                   [&](SimRun& dying) { return recording.write_unfinished(dying); });
    run->run();
    run.end_capture();
    const RunResult result = run->judge();
    const Status written =
        write_run_directory(recording.directory, recording.file, result, run->cluster());
    return written ? answer_with_result(result, run->cluster()) : written.error().detail;
  };
  const JobEnd end = ForkPool({}).run_all({job}).front();
  if (!end.has_answer()) {
    if (const auto added = recording.add_death(end); !added) return added.error();
  }
  const RunOutcome outcome = outcome_of(end);
  if (!outcome.verdict.empty()) return outcome;
  return Error{Errc::kIo, end.has_answer() ? end.answer : "the run " + diagnose(end).sentence};
}

ForkPool::Job recording_job(const Systems& systems, RunFile file, std::string directory) {
  return [&systems, file = std::move(file), directory = std::move(directory)] {
    if (file.scenario.subject().has_processes && sim::vitals != nullptr)
      sim::vitals->waits_for_children = true;
    const Result<RunOutcome> outcome = record_run(complete_recording(systems, file, directory));
    return outcome ? answer_with(*outcome) : outcome.error().detail;
  };
}

}  // namespace plumbline::scenarios
