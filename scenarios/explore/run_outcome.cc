#include "scenarios/explore/run_outcome.h"

#include "nodes/base/hex.h"
#include "nodes/base/json/json.h"
#include "scenarios/explore/seed_job.h"

namespace plumbline::scenarios {

bool RunOutcome::failed() const {
  return !verdict.empty() && verdict != name_of(RunVerdict::kPass) &&
         verdict != name_of(RunVerdict::kIndeterminate);
}

std::string answer_with_outcome(SimRun& run) {
  run.run();
  const RunResult result = run.judge();
  const TrueTime at = result.at == TrueTime{} ? result.ended : std::min(result.at, result.ended);
  return dump_json(nlohmann::json({{"verdict", name_of(result.verdict)},
                                   {"property", result.property},
                                   {"hash", hex16(result.trace_hash)},
                                   {"at_ns", at.ns}}));
}

RunOutcome outcome_of(const JobEnd& end) {
  const auto answer = parse_json_text(end.answer);
  if (answer.is_object()) {
    return {answer.value("verdict", ""), answer.value("property", ""), answer.value("hash", ""),
            nanoseconds(answer.value("at_ns", std::int64_t{0}))};
  }
  if (end.how == JobEnd::How::kTimedOut) return {};
  return {.verdict = name_of(RunVerdict::kCrash),
          .property = place_of_crash(end.first_error_line())};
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

}  // namespace plumbline::scenarios
