#include "scenarios/campaign/seed_job.h"

#include <algorithm>
#include <filesystem>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "reports/run/trace_reader.h"
#include "reports/text.h"
#include "scenarios/campaign/rerun.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/run/identity.h"
#include "scenarios/run/preflight.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/swarm/alternating_faults.h"
#include "scenarios/swarm/episodes.h"
#include "scenarios/swarm/preempting_seeds.h"
#include "scenarios/swarm/swarm.h"
#include "scenarios/swarm/swarm_variety.h"
#include "sim/trace/trace_recorder.h"

#ifdef PLUMBLINE_PLANTS
#include "plumbline_plants.h"
#endif

namespace plumbline::scenarios {
namespace {

sim::TraceMemory kept_records() {
  return {.keep = sim::TraceMemory::Keep::kLast, .count = 200'000};
}

std::string replay_command_for(const SeedJob& job, const std::string& run) {
  return job.program + " replay " +
         reports::shell_word((std::filesystem::path(job.out) / run / "run.json").string());
}

// The messages of a program differ in their bodies, which only the texts of the records have.
std::string difference_of_programs(const std::string& first, const std::string& second) {
  const auto one = reports::read_trace(first);
  const auto two = reports::read_trace(second);
  if (!one || !two) return {};
  const auto describe = [](const reports::Trace& trace, std::size_t i) {
    const reports::TraceRecord& record = trace.records[i];
    return trace.node_name(record.node) + " " + trace.text_of(record) + " at " +
           reports::seconds_number(record.time_ns, 6) + " s";
  };
  const std::size_t shorter = std::min(one.value().records.size(), two.value().records.size());
  for (std::size_t i = 0; i < shorter; ++i) {
    const std::string a = describe(one.value(), i);
    const std::string b = describe(two.value(), i);
    if (a != b) return "once " + a + ", and once " + b;
  }
  return first_difference(first, second);
}

// Runs it again elsewhere; on a difference the result says so, and both traces are beside the run.
// Afterwards, `trace` exists only if it is the complete trace of an equal run. It may be empty.
void check_determinism(const std::string& run_json, const std::string& trace,
                       const Scenario& scenario, RunResult& result) {
  if (result.verdict == RunVerdict::kInfrastructure) return;
  const std::filesystem::path directory = std::filesystem::path(run_json).parent_path();
  const Rerun again =
      rerun_in_new_process(run_json, trace, /*offers_cores=*/result.verdict != RunVerdict::kPass);
  result.cautions.insert(result.cautions.end(), again.notes.begin(), again.notes.end());
  if (again.ran && again.trace_hash == result.trace_hash && again.events == result.events) return;
  std::error_code ignored;
  std::filesystem::remove(trace, ignored);
  if (again.is_fault_of_machine) {
    // What the first run has found still holds.
    if (result.verdict != RunVerdict::kPass)
      return result.cautions.push_back("this failure may not repeat: its second run " +
                                       again.error);
    result.verdict = RunVerdict::kInfrastructure;
    result.property = "determinism";
    result.sentence = "determinism was not checked, because the second run " + again.error;
    return;
  }
  result.property = "determinism";
  if (!again.ran) {
    // A tripwire's abort in the second process is a finding, not a failure of the check.
    result.verdict = RunVerdict::kNondeterminism;
    result.sentence = "the second run ended differently: " + again.error;
    return;
  }
  result.verdict = RunVerdict::kNondeterminism;
  const std::string first = (directory / "trace.first.bin").string();
  const std::string second = (directory / "trace.second.bin").string();
  const Rerun one = rerun_in_new_process(run_json, first);
  const Rerun two = rerun_in_new_process(run_json, second);
  const auto compare = scenario.subject().is_foreign ? difference_of_programs : first_difference;
  const std::string where = one.ran && two.ran ? compare(first, second) : std::string();
  result.sentence = "the second run, in a new process, differed: " +
                    (where.empty() ? std::string("but two further runs were equal") : where);
  if (where.empty() && scenario.subject().has_hosts)
    result.sentence += "; only the first began at a snapshot, so try PLUMBLINE_FORKS=0";
  if (!scenario.program) return;
  result.sentence +=
      scenario.program->lockstep
          ? "; take all time from now_ns and wall_ns, and all chance from seed"
      : !scenario.program->machine_lacks.empty()
          ? "; the program may be right, because " + scenario.program->machine_lacks
          : "; look for a file, or an instruction such as rdrand, that gives the node other values";
}

// For a failure under the rules of POSIX: a note on the same seed under the default ones. One seed
// cannot show that no seed fails there.
std::string compare_with_linux(RunFile file, const std::string& run_json) {
  file.scenario.disk.file_system.reset();
  const auto rerun = [&] {
    return save_run(file, run_json) ? rerun_in_new_process(run_json, "")
                                    : Rerun{.error = "could not be saved"};
  };
  std::optional<CrashSpec>& crash = file.scenario.program->server->crash;
  if (crash && crash->points.size() > 1) return "this failure may need --file-system posix";
  // Other rules give a point other disks. A disk beyond the last one has no verdict.
  CrashPoint* const point = crash && !crash->points.empty() ? &crash->points.front() : nullptr;
  if (point != nullptr) *point = {.calls = point->calls, .after = point->after};
  Rerun usual = rerun();
  for (; point != nullptr && usual.verdict == name_of(RunVerdict::kPass); usual = rerun())
    ++point->disk;
  if (point != nullptr && usual.verdict == name_of(RunVerdict::kIndeterminate))
    return "this failure needs --file-system posix: what ext4 and XFS leave at its point passed";
  if (!usual.ran)
    return "this failure may need --file-system posix: the run without it " + usual.error;
  const char* const result = usual.verdict == name_of(RunVerdict::kPass) ? "passed"
                             : usual.verdict == name_of(RunVerdict::kIndeterminate)
                                 ? "had no verdict"
                                 : nullptr;
  return std::string("this failure ") + (result != nullptr ? "may need" : "does not need") +
         " --file-system posix: the same seed " + (result != nullptr ? result : "also fails") +
         " with what ext4 and XFS can leave";
}

// Gives each failed assertion beside the verdict a directory, in which it is the verdict.
std::vector<FurtherFailure> save_further_failures(const SeedJob& job, const RunResult& result,
                                                  const SimCluster& cluster) {
  constexpr int kDirectoriesMax = 20;  // later seeds save the others
  std::vector<FurtherFailure> all;
  for (int saved = 0; const Violation& failure : further_failures(result)) {
    FurtherFailure& one = all.emplace_back(FurtherFailure{failure});
    const std::string identity = identity_of_assertion(job.request.scenario, failure);
    if (job.known_failures.contains(identity) || saved++ >= kDirectoriesMax) continue;
    const std::string run = job.run_directory() + "-" + hex16(hash_bytes(identity)).substr(0, 8);
    RunFile file = run_file(job.request, job.plant);
    file.replay = replay_command_for(job, run);
    RunResult own = result;
    judge_by_assertion(failure, own);
    if (write_run_directory(std::filesystem::path(job.out) / run, file, own, cluster))
      one = {failure, run, file.replay};
  }
  return all;
}

// A new process would have to run the preflight, the boot and the starts of the clients again.
bool passes_again_from_snapshots(const SeedJob& job, const RunResult& result) {
  if (!job.trusts_snapshots || result.verdict != RunVerdict::kPass) return false;
  SimRun again(job.request);
  again.run();
  return again.simulation().trace().hash() == result.trace_hash;
}

// Gives the complete trace in `trace`, if that exists, to these directories of the job.
void hand_out_trace(const SeedJob& job, const std::string& trace,
                    const std::vector<std::string>& runs) {
  std::error_code ignored;
  for (const std::string& run : runs) {
    if (run.empty()) continue;
    std::filesystem::copy_file(trace, std::filesystem::path(job.out) / run / "trace.bin",
                               std::filesystem::copy_options::overwrite_existing, ignored);
  }
  std::filesystem::remove(trace, ignored);
}

// No tripwire guards a program, so its failures count only if they repeat.
bool has_failure_to_repeat(const SeedJob& job, const RunResult& result) {
  const Scenario& scenario = job.request.scenario;
  const auto is_new = [&](const std::string& identity) {
    return !identity.empty() && !job.known_failures.contains(identity);
  };
  return scenario.subject().is_foreign &&
         (is_new(identity_of(scenario, kind_of_failure(result))) ||
          std::ranges::any_of(further_failures(result), [&](const Violation& failure) {
            return is_new(identity_of_assertion(scenario, failure));
          }));
}

Scenario draw_by_its_rules(const Scenario& scenario, KeyedRandom& random) {
  if (scenario.subject().has_hosts && !is_preflight(scenario))
    return draw_for_server(scenario, random);
  if (!scenario.swarm || !scenario.program) return draw(scenario, random);
  return scenario.program->fault_interval_ms ? draw_with_alternating_faults(scenario, random)
                                             : draw(scenario, random);
}

}  // namespace

std::string SeedJob::run_directory() const { return "runs/" + run_name(request); }

std::string SeedJob::replay_command() const { return replay_command_for(*this, run_directory()); }

Recording SeedJob::recording() const {
  RunFile file = run_file(request, plant);
  file.replay = replay_command();
  return {request, std::move(file), std::filesystem::path(out) / run_directory()};
}

LastWords SeedJob::last_words() const {
  return [this](SimRun& run) { return recording().write_unfinished(run); };
}

RunRequest draw_request(const Systems& systems, const Scenario& scenario, std::uint64_t seed) {
  // All crash points belong to one run, so there the seed chooses only the case.
  KeyedRandom random(scenario.has_crash_points() ? 1 : seed);
  const System& system = systems.of(scenario);
  Scenario drawn = draw_by_its_rules(scenario, random);
  if (scenario.has_crash_points() && !scenario.program->server->crash->is_drawn()) {
    if (const CrashSeed one = system.draw_crash(scenario, seed); one.drawn)
      drawn.program->server->crash = one.drawn;
  }
  if (scenario.swarm) add_variety(drawn, system, scenario.swarm->variety_ppm.value_or(0), random);
  if (scenario.swarm && system.keep_contract) system.keep_contract(drawn);
  if (scenario.swarm && scenario.subject().has_processes) add_preemption(scenario, seed, drawn);
  return {.system = &system,
          .scenario = std::move(drawn),
          .seed = seed,
          .overrides = {},
          .trace = kept_records()};
}

RunRequest request_of(const Systems& systems, const RunFile& file) {
  return {.system = &systems.of(file.scenario),
          .scenario = file.scenario,
          .seed = file.seed,
          .overrides = file.overrides,
          .trace = kept_records(),
          .futures = file.futures,
          .sought_failure = file.identity};
}

bool select_plant(const std::string& id) {
#ifdef PLUMBLINE_PLANTS
  return plants::select(id);
#else
  return id.empty();
#endif
}

std::uint64_t plant_executions() {
#ifdef PLUMBLINE_PLANTS
  return plants::executions;
#else
  return 0;
#endif
}

std::string run_seed(const SeedJob& job) {
  select_plant(job.plant);
  GuardedRun run(job.request, job.last_words());
  return finish_seed(job, *run);
}

std::string finish_seed(const SeedJob& job, SimRun& run) {
  run.run();
  RunResult result = run.judge_seeking("");  // so that all further failures are assertions
  const std::filesystem::path directory = std::filesystem::path(job.out) / job.run_directory();
  RunFile file = run_file(job.request, job.plant);
  file.replay = job.replay_command();
  const auto is_known = [&] {
    const std::string identity = identity_of(file.scenario, kind_of_failure(result));
    return !identity.empty() && job.known_failures.contains(identity);
  };
  const bool must_repeat = has_failure_to_repeat(job, result);
  const bool is_sampled = job.check_determinism &&
                          (!is_known() || is_like_assertion(result.property)) &&
                          (must_repeat || !passes_again_from_snapshots(job, result));
  std::error_code ignored;
  std::string trace;
  if ((is_sampled || must_repeat) && !result.is_interrupted) {
    if (must_repeat && result.events <= kCompleteTraceEventsMax) trace = directory / "again.bin";
    std::filesystem::create_directories(directory, ignored);
    // The directory may have this seed's failure from before a fix, which `retest` still needs.
    const std::string again = (directory / "again.json").string();
    if (save_run(file, again)) check_determinism(again, trace, file.scenario, result);
    if (must_repeat && file.scenario.subject().has_hosts &&
        file.scenario.disk.file_system == FileSystem::kPosix &&
        result.verdict != RunVerdict::kNondeterminism)
      result.cautions.push_back(compare_with_linux(file, again));
    std::filesystem::remove(again, ignored);
    std::filesystem::remove(directory, ignored);  // only if it is empty
  }
  // Such a run has passed, and only its second run was prevented, as by an interrupt.
  const bool is_unconfirmed =
      result.verdict == RunVerdict::kInfrastructure && result.property == "determinism";
  const bool has_files = result.verdict != RunVerdict::kPass && !is_known() && !is_unconfirmed;
  std::vector<FurtherFailure> further = save_further_failures(job, result, run.cluster());
  if (has_files) {
    const Status written = write_run_directory(directory.string(), file, result, run.cluster());
    if (!written) {
      result.verdict = RunVerdict::kInfrastructure;
      result.property = "files";
      result.sentence = written.error().message();
    }
  }
  if (!trace.empty()) {
    std::vector<std::string> runs = {has_files ? job.run_directory() : ""};
    for (const FurtherFailure& one : further) runs.push_back(one.run);
    hand_out_trace(job, trace, runs);
    std::filesystem::remove(directory, ignored);  // only if it is empty
  }
  return to_json(ResultLine{.request = job.request,
                            .result = result,
                            .plant = job.plant,
                            .run = has_files ? job.run_directory() : std::string(),
                            .replay = job.replay_command(),
                            .further = std::move(further)});
}

}  // namespace plumbline::scenarios
