// plumbline replay: one run again, in detail. It first says whether this is the same run as the one
// that was recorded.

#include <cstdio>
#include <filesystem>

#include "nodes/base/hex.h"
#include "reports/text.h"
#include "reports/trace_reader.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/plant_switch.h"
#include "scenarios/cli/replay_process.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explore/diagnosis.h"
#include "scenarios/explore/run_outcome.h"
#include "scenarios/explore/seed_job.h"
#include "scenarios/spec/seeds.h"
#include "sim/simulated_code.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

// Around a violation: how much of the run is told before it.
constexpr Duration kStoryBefore = milliseconds(300);
constexpr std::size_t kStoryLinesMax = 400;

struct ReplayArguments {
  std::string run;
  std::string seed;
  std::vector<std::string> scenarios;
  std::string until;
  std::string out;
  std::string format = "text";
  bool no_fork = false;
};

// What is printed of a run that has ended.
struct Replayed {
  scenarios::RunResult result;
  std::string line;  // of results.jsonl
  std::vector<std::string> events;
  std::optional<reports::Death> death = {};
};

struct Until {
  std::optional<std::uint64_t> event;
  std::optional<TrueTime> time;
};

// "81234" is an event, "12.05s" or "350ms" a time.
Result<Until> parse_until(const std::string& text) {
  Until until;
  if (text.empty()) return until;
  char* end = nullptr;
  const double number = std::strtod(text.c_str(), &end);
  const std::string unit = end;
  if (unit.empty() && text.find('.') == std::string::npos) {
    until.event = std::strtoull(text.c_str(), nullptr, 10);
  } else if (unit == "s") {
    until.time = TrueTime{static_cast<std::int64_t>(number * 1e9)};
  } else if (unit == "ms") {
    until.time = TrueTime{static_cast<std::int64_t>(number * 1e6)};
  } else {
    return Error{
        Errc::kInvalid,
        "--until " + text + ": write the number of an event, or a time such as 12.05s or 350ms"};
  }
  return until;
}

Result<scenarios::RunFile> choose_run(const Program& program, const ReplayArguments& arguments) {
  if (!arguments.run.empty()) return load_run_argument(program, arguments.run);
  const Result<std::uint64_t> seed = scenarios::parse_seed(arguments.seed);
  if (!seed) return seed.error();
  const auto paths = named_or_all_stores(program, arguments.scenarios);
  if (!paths) return paths.error();
  const auto suite = load_suite(program, *paths, "default");
  if (!suite) return suite.error();
  const scenarios::Scenario& scenario = (*suite)[*seed % suite->size()];
  return scenarios::run_file(scenarios::draw_request(program.systems, scenario, *seed), "");
}

std::vector<std::string> story_lines(const reports::Trace& trace, TrueTime around) {
  std::vector<std::string> lines;
  // A crash may follow a long silence.
  if (!trace.records.empty()) around = std::min(around, TrueTime{trace.records.back().time_ns});
  for (const reports::TraceRecord& record : trace.records) {
    if (record.time_ns < (around - kStoryBefore).ns || record.time_ns > around.ns) continue;
    lines.push_back(reports::seconds_number(record.time_ns, 9) + " " + trace.who(record) + " " +
                    trace.name_of(record) + " " + trace.text_of(record));
  }
  if (lines.size() <= kStoryLinesMax) return lines;
  const std::size_t skipped = lines.size() - kStoryLinesMax;
  lines.erase(lines.begin(), lines.begin() + static_cast<std::ptrdiff_t>(skipped));
  lines.insert(lines.begin(), "... " + std::to_string(skipped) + " earlier records");
  return lines;
}

std::vector<std::string> story_lines(const sim::TraceRecorder& trace, TrueTime around) {
  return story_lines(reports::parse_trace(trace.bytes(), "the trace").value(), around);
}

void tell_story(const sim::TraceRecorder& trace, TrueTime around) {
  for (const std::string& line : story_lines(trace, around)) std::printf("  %s\n", line.c_str());
}

TrueTime failure_time(const scenarios::RunResult& result) {
  return result.at == TrueTime{} ? result.ended : result.at;
}

Exit exit_of_replay(const scenarios::RunFile& file, const scenarios::RunResult& result) {
  using scenarios::RunVerdict;
  const bool passed = result.verdict == RunVerdict::kPass;
  const bool differs = !file.trace_hash.empty() && file.trace_hash != hex16(result.trace_hash);
  if (differs && file.build == scenarios::build_id())
    return passed ? Exit::kNondeterminism : Exit::kViolation;
  if (passed) return Exit::kPassed;
  return result.verdict == RunVerdict::kIndeterminate ? Exit::kIndeterminate : Exit::kViolation;
}

// The line of results.jsonl, and what only a replay knows.
void print_replay_json(const scenarios::RunFile& file, const Replayed& replayed) {
  reports::Json json = reports::parsed(replayed.line);
  if (replayed.death) {
    json["death"] = reports::death_json(*replayed.death);
  } else if (!file.plant.empty()) {
    json["planted"] = scenarios::plant_executions();
  }
  json["recorded"] = {{"trace_hash", file.trace_hash}, {"build", file.build}};
  if (replayed.result.verdict != scenarios::RunVerdict::kPass)
    json["last_events"] = replayed.events;
  print_json(json);
}

void print_stop(scenarios::SimRun& run, const std::string& format) {
  const sim::Simulation& simulation = run.simulation();
  if (format == "json") {
    const std::string nodes = run.describe_nodes();
    return print_json({{"event", simulation.events()},
                       {"at_us", simulation.now().ns / 1'000},
                       {"last_events", story_lines(simulation.trace(), simulation.now())},
                       {"nodes", reports::lines_of(nodes)}});
  }
  tell_story(simulation.trace(), simulation.now());
  std::printf("stopped at event %llu, %.6f s\n%s",
              static_cast<unsigned long long>(simulation.events()),
              static_cast<double>(simulation.now().ns) / 1e9, run.describe_nodes().c_str());
}

void print_replay(const scenarios::RunFile& file, const Replayed& replayed) {
  const scenarios::RunResult& result = replayed.result;
  std::printf("%s %s: %s%s%s\n", file.scenario.name.c_str(),
              scenarios::seed_text(file.seed).c_str(), scenarios::name_of(result.verdict),
              result.property.empty() ? "" : ", ", result.property.c_str());
  const bool failed = result.verdict != scenarios::RunVerdict::kPass;
  if (failed) {
    std::printf("the last events:\n");
    for (const std::string& line : replayed.events) std::printf("  %s\n", line.c_str());
    std::printf("%s\n", result.sentence.c_str());
  }
  if (replayed.death) std::fputs(death_text(*replayed.death, result.sentence).c_str(), stdout);
  if (!result.unused_overrides.empty()) {
    std::printf("%zu of %zu overrides had no effect, first %s: %s\n",
                result.unused_overrides.size(), file.overrides.size(),
                result.unused_overrides.front().c_str(),
                file.build == scenarios::build_id()
                    ? "the run ended before these decisions"
                    : "the run ended before these decisions, or the code has changed");
  }
  const std::string hash = hex16(result.trace_hash);
  if (file.trace_hash.empty()) {
    std::printf("trace hash %s, %llu events\n", hash.c_str(),
                static_cast<unsigned long long>(result.events));
  } else if (file.trace_hash == hash) {
    std::printf("trace hash %s, identical to the recorded run\n", hash.c_str());
  } else if (file.build != scenarios::build_id()) {
    std::printf("trace hash %s; the run was recorded with %s by another build (%s)\n", hash.c_str(),
                file.trace_hash.c_str(), file.build.c_str());
  } else {
    std::printf("trace hash %s, but the same build recorded %s: the run is not deterministic\n",
                hash.c_str(), file.trace_hash.c_str());
  }
}

Exit report_replay(const ReplayArguments& arguments, const scenarios::RunFile& file,
                   const Replayed& replayed) {
  (arguments.format == "json" ? print_replay_json : print_replay)(file, replayed);
  return exit_of_replay(file, replayed.result);
}

Exit replay_here(const ReplayArguments& arguments, const Until& until,
                 const scenarios::Recording& recording) {
  std::optional<scenarios::GuardedRun> guarded;
  scenarios::SimRun& run = *guarded.emplace(recording.request, [&](scenarios::SimRun& dying) {
    return recording.write_unfinished(dying);
  });
  if (until.event || until.time) {
    if (until.event) run.run_to_event(*until.event);
    if (until.time) run.run_to_time(*until.time);
    guarded->end_capture();
    print_stop(run, arguments.format);
    return Exit::kPassed;
  }
  run.run();
  guarded->end_capture();
  Replayed replayed{run.judge()};
  const scenarios::RunFile& file = recording.file;
  const sim::TraceRecorder& trace = run.simulation().trace();
  if (!arguments.out.empty()) {
    const Status written = write_run_directory(arguments.out, file, replayed.result, &trace);
    if (!written) complain(written.error().message());
  }
  replayed.line = scenarios::to_json(scenarios::ResultLine{.request = recording.request,
                                                           .result = replayed.result,
                                                           .plant = file.plant,
                                                           .replay = file.replay});
  replayed.events = story_lines(trace, failure_time(replayed.result));
  guarded.reset();  // a destructor may still crash
  return report_replay(arguments, file, replayed);
}

Exit report_death(const ReplayArguments& arguments, const scenarios::Recording& recording,
                  const scenarios::JobEnd& end) {
  const scenarios::Diagnosis found = scenarios::diagnose(end);
  if (end.is_fault_of_machine()) {
    complain("the run " + found.sentence);
    return Exit::kInfrastructure;
  }
  const Result<std::string> line = recording.add_death(end);
  if (!line) complain(line.error().detail);
  Replayed replayed{.result = {.verdict = found.verdict,
                               .property = found.property,
                               .sentence = found.sentence,
                               .trace_hash = found.place.trace_hash,
                               .events = found.place.event},
                    .line = line ? *line : "{}",
                    .death = found.death};
  if (!line) return report_replay(arguments, recording.file, replayed);
  if (const auto trace = reports::read_trace(recording.directory + "/trace.bin")) {
    replayed.events = story_lines(trace.value(), found.place.now);
  }
  return report_replay(arguments, recording.file, replayed);
}

Exit run_replay(const Program& program, const ReplayArguments& arguments) {
  const Result<scenarios::RunFile> file = choose_run(program, arguments);
  const Result<Until> until = parse_until(arguments.until);
  if (!file || !until) {
    complain(file ? until.error().detail : file.error().detail);
    return Exit::kUsage;
  }
  if (const Status plant = switch_plant_on(file->plant); !plant) {
    complain(plant.error().detail);
    return Exit::kUsage;
  }
  scenarios::Recording recording = complete_recording(program.systems, *file, arguments.out);
  const auto replay = [&] { return replay_here(arguments, *until, recording); };
  if (arguments.no_fork || has_debugger()) return replay();
  return replay_in_child(recording, replay, [&](const scenarios::JobEnd& end) {
    return report_death(arguments, recording, end);
  });
}

}  // namespace

void add_replay(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ReplayArguments>();
  CLI::App* command =
      app.add_subcommand("replay", "Repeat a run, and print the events before its failure");
  command->add_option("RUN", arguments->run, "directory of a run, or its run.json");
  command->add_option("--seed", arguments->seed, "instead of RUN: a seed of the scenarios");
  command->add_option("--scenario", arguments->scenarios,
                      "with --seed: scenario files, or folders of them (default: " +
                          program.simulated_by_default() + ")");
  command->add_option(
      "--until", arguments->until,
      "stop at an event (81234) or a time (12.05s), and print the state of each node");
  command->add_option("--out", arguments->out, "write the files of the run to this directory");
  command->add_flag("--no-fork", arguments->no_fork,
                    "run in this process, as under a debugger; a crash then gets no report");
  add_format_option(*command, arguments->format);
  command->callback([arguments, &program] {
    if (arguments->run.empty() == arguments->seed.empty()) {
      complain("replay needs either RUN or --seed");
      program.exit = Exit::kUsage;
      return;
    }
    program.exit = run_replay(program, *arguments);
  });
}

}  // namespace plumbline::cli
