// plumbline replay: one run again, in detail. It first says whether this is the same run as the one
// that was recorded.

#include <fmt/format.h>

#include <algorithm>

#include "nodes/base/hex.h"
#include "reports/run/stacks.h"
#include "reports/run/trace_reader.h"
#include "reports/text.h"
#include "scenarios/campaign/crashes/diagnosis.h"
#include "scenarios/campaign/run_outcome.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/inspection.h"
#include "scenarios/cli/line_filter.h"
#include "scenarios/cli/plant_switch.h"
#include "scenarios/cli/replay_comparison.h"
#include "scenarios/cli/replay_process.h"
#include "scenarios/cli/shrunk_run.h"
#include "scenarios/cli/strace_option.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/cli/witness_lines.h"
#include "scenarios/run/assertion_verdict.h"
#include "scenarios/run/checkout.h"
#include "scenarios/run/disk_files.h"
#include "scenarios/run/fault_text.h"
#include "scenarios/spec/seeds.h"
#include "sim/simulated_code.h"

namespace plumbline::cli {
namespace {

// Without an option, a replay fits on a screen, unless a stack or a node's last output is longer.
constexpr std::size_t kReplayLinesMax = 40;
constexpr std::size_t kEventLinesMin = 8;

struct ReplayArguments {
  std::string run;
  std::string seed;
  std::vector<std::string> scenarios;
  std::vector<std::string> settings;
  std::string until;
  std::string out;
  std::string disk;
  std::string format = "text";
  bool no_fork = false;
  bool prints_events = false;
  LineFilter filter;
  Inspection inspection;
};

// What is printed of a run that has ended.
struct Replayed {
  scenarios::RunResult result;
  std::string line;  // of results.jsonl
  Result<std::vector<std::string>> events = std::vector<std::string>();
  std::optional<reports::Death> death = {};
  std::optional<reports::Trace> trace = {};  // of a failure, unless the run has died
  Inspected inspected = {};
  std::string race = {};
};

Result<scenarios::RunFile> choose_run(const Program& program, const ReplayArguments& arguments) {
  Result<scenarios::RunFile> file =
      arguments.run.empty() ? draw_seed_argument(program, arguments.seed, arguments.scenarios)
                            : load_run_argument(program, arguments.run);
  for (const std::string& setting : arguments.settings) {
    if (file) file = scenarios::with_setting(*file, setting);
    if (!file) return file;
    const std::string origin = "--set " + setting;
    if (const Status known = complete_run(program, *file, origin); !known) return known.error();
    file->replay.clear();  // that command would lack the setting
  }
  return file;
}

reports::Trace read_recorded(const sim::TraceRecorder& trace) {
  return std::move(reports::parse_trace(trace.bytes(), "the trace").value());
}

void print_events(const std::vector<std::string>& lines) {
  for (const std::string& line : lines) print_text("  %s\n", line.c_str());
}

Exit refuse_replay(const Error& error) { return fail_with(Exit::kUsage, error.detail); }

TrueTime failure_time(const scenarios::RunResult& result) {
  return result.at == TrueTime{} ? result.ended : result.at;
}

// Null unless a checker has given the verdict, and has operations that show it.
const checker::Report* witnessed_finding(const scenarios::RunResult& result) {
  const checker::Report* const finding = result.checked.finding();
  // The run of a lost write has the property of another report.
  const bool is_verdict =
      result.verdict == scenarios::RunVerdict::kViolation &&
      std::ranges::any_of(result.checked.reports, [&](const checker::Report& one) {
        return one.verdict == checker::Verdict::kInvalid && one.property == result.property;
      });
  return is_verdict && !finding->witness.empty() ? finding : nullptr;
}

Exit exit_of_replay(const ReplayComparison& comparison, const scenarios::RunResult& result) {
  using scenarios::RunVerdict;
  const bool passed = result.verdict == RunVerdict::kPass;
  if (comparison.is_nondeterministic) return passed ? Exit::kNondeterminism : Exit::kViolation;
  if (passed) return Exit::kPassed;
  if (result.property == scenarios::kUnsupportedProgram) return Exit::kUsage;
  return result.verdict == RunVerdict::kIndeterminate ? Exit::kIndeterminate : Exit::kViolation;
}

std::string moved_crash_point(const scenarios::Scenario& scenario) {
  return scenario.has_crash_points() ? scenario.program->server->crash->moved : "";
}

// The line of results.jsonl, and what only a replay knows.
void print_replay_json(const ReplayArguments& arguments, const scenarios::RunFile& file,
                       const Replayed& replayed, const ReplayComparison& comparison) {
  reports::Json json = reports::parsed(replayed.line);
  if (replayed.death) {
    json["death"] = reports::death_json(*replayed.death);
  } else if (!file.plant.empty()) {
    json["planted"] = scenarios::plant_executions();
  }
  json["recorded"] = {{"trace_hash", file.trace_hash},
                      {"build", file.build},
                      {"verdict", file.verdict},
                      {"identity", file.identity}};
  if (!file.verdict.empty()) json["same_outcome"] = comparison.other_outcome.empty();
  json["identical"] = comparison.is_identical;
  if (!comparison.other_logs.empty()) json["other_logs"] = comparison.other_logs;
  if (!comparison.changes.empty()) json["changes"] = comparison.changes;
  if (const std::string moved = moved_crash_point(file.scenario); !moved.empty())
    json["moved"] = moved;
  if (file.is_edited) json["edited"] = true;
  if (arguments.filter.is_given() || replayed.result.verdict != scenarios::RunVerdict::kPass)
    json["last_events"] = *replayed.events;
  json.update(replayed.inspected.json);
  print_json(json);
}

// The state of a run that --until has stopped.
Inspected describe_stop(scenarios::SimRun& run, const std::vector<std::string>& events) {
  const sim::Simulation& simulation = run.simulation();
  const std::string nodes = run.describe_nodes();
  return {fmt::format("stopped at event {}, {:.6f} s\n{}", simulation.events(),
                      static_cast<double>(simulation.now().ns) / 1e9, nodes),
          {{"event", simulation.events()},
           {"at_us", simulation.now().ns / 1'000},
           {"trace_hash_so_far", hex16(simulation.trace().hash())},
           {"last_events", events},
           {"nodes", reports::lines_of(nodes)}}};
}

void print_stop(const std::vector<std::string>& events, Inspected stop, const Inspected& inspected,
                const std::string& format) {
  stop.json.update(inspected.json);
  if (format == "json") return print_json(stop.json);
  print_events(events);
  print_text("%s%s", stop.text.c_str(), inspected.text.c_str());
}

// All that follows the events.
std::string text_of_verdict(const scenarios::RunFile& file, const Replayed& replayed,
                            const ReplayComparison& comparison) {
  const scenarios::RunResult& result = replayed.result;
  std::string text = result.sentence.empty() ? "" : result.sentence + "\n";
  for (std::size_t i = 1; i < result.stalls.size(); ++i)
    text += "  " + reports::plain(result.stalls[i].text) + "\n";
  for (const std::string_view line : reports::lines_of(result.nodes))
    text += "  " + reports::plain(line) + "\n";
  for (const scenarios::FaultPeriod& period : result.fault_periods) {
    if (period.fault.kind != scenarios::FaultKind::kPreempt) continue;
    text += fmt::format("{} {}\n", reports::counted(period.picks.size(), "preemption"),
                        scenarios::describe_meeting(period.fault, period.met));
  }
  for (const std::string& caution : result.cautions) text += "note: " + caution + "\n";
  for (const scenarios::Violation& other : scenarios::further_failures(result))
    text += "note: the run has another failure: " + other.sentence + "\n";
  if (!result.last_output.empty()) text += "its last output:\n" + result.last_output;
  text += result.brief_stacks + replayed.race;
  if (replayed.trace && result.verdict != scenarios::RunVerdict::kPass &&
      !file.scenario.has_crash_points())
    text += reports::lost_writes_text(*replayed.trace);
  if (replayed.death) text += death_text(*replayed.death, result.sentence);
  if (!result.unused_overrides.empty()) {
    text += fmt::format(
        "{} of {} overrides had no effect, first {}: the run ended before these decisions{}\n",
        result.unused_overrides.size(), file.overrides.size(), result.unused_overrides.front(),
        file.build == build_id_for(file.scenario) ? "" : ", or the code has changed");
  }
  if (!comparison.other_outcome.empty()) text += reports::plain(comparison.other_outcome) + "\n";
  text += comparison.sentence + "\n";
  for (const std::string& change : comparison.changes) text += "  " + reports::plain(change) + "\n";
  return text + replayed.inspected.text;
}

// The witness if there is one, and otherwise the last faults and events.
void print_briefly(const Replayed& replayed, std::size_t lines_max) {
  if (const checker::Report* const finding = witnessed_finding(replayed.result)) {
    print_text("the witness (>), with its messages and the faults; --events prints more:\n");
    for (const std::string& line :
         witness_lines(replayed.result.history, finding->witness, *replayed.trace, lines_max))
      print_text("%s\n", line.c_str());
    return;
  }
  std::vector<std::string> faults;
  if (replayed.trace)
    faults = fault_lines(*replayed.trace, failure_time(replayed.result).ns, lines_max / 4);
  if (!faults.empty()) {
    print_text("the last faults:\n");
    for (const std::string& line : faults) print_text("%s\n", line.c_str());
    lines_max -= faults.size() + 1;
  }
  const std::vector<std::string>& events = *replayed.events;
  const std::size_t shown = std::min(events.size(), lines_max);
  print_text("the last events%s:\n", shown < events.size() ? "; --events prints more" : "");
  print_events({events.end() - static_cast<std::ptrdiff_t>(shown), events.end()});
}

void print_replay(const ReplayArguments& arguments, const scenarios::RunFile& file,
                  const Replayed& replayed, const ReplayComparison& comparison) {
  const scenarios::RunResult& result = replayed.result;
  std::string head = fmt::format(
      "{} {}: {}{}{}\n", file.scenario.name, scenarios::seed_text(file.seed),
      scenarios::name_of(result.verdict), result.property.empty() ? "" : ", ", result.property);
  if (file.scenario.program)
    head += "ran " + scenarios::describe_program(*file.scenario.program) + "\n";
  if (const std::string moved = moved_crash_point(file.scenario); !moved.empty())
    head += "note: " + moved + "\n";
  const std::string tail = text_of_verdict(file, replayed, comparison);
  print_text("%s", head.c_str());
  const bool failed = result.verdict != scenarios::RunVerdict::kPass;
  if (arguments.filter.is_given()) {
    print_text("%s:\n", reports::counted(replayed.events->size(), "chosen line").c_str());
    print_events(*replayed.events);
  } else if (failed && arguments.prints_events) {
    print_text("the last events:\n");
    print_events(*replayed.events);
  } else if (failed) {
    const std::size_t others = reports::lines_of(head + tail).size() + 1;
    print_briefly(replayed, kReplayLinesMax - std::min(others, kReplayLinesMax - kEventLinesMin));
  }
  print_text("%s", tail.c_str());
}

Exit report_replay(const ReplayArguments& arguments, const scenarios::RunFile& file,
                   const Replayed& replayed) {
  if (!replayed.events) return refuse_replay(replayed.events.error());
  const ReplayComparison comparison =
      compare_replay(arguments.run, file, replayed.result, replayed.line);
  if (!comparison.missing_program.empty()) {
    return fail_with(
        Exit::kUsage,
        "cannot replay the run: the program " + reports::plain(comparison.missing_program) +
            " is missing, or cannot start; install it with its libraries, and put it on the PATH");
  }
  const auto print = arguments.format == "json" ? print_replay_json : print_replay;
  print(arguments, file, replayed, comparison);
  return worst(exit_of_replay(comparison, replayed.result), replayed.inspected.exit);
}

Status write_crashed_disk(const scenarios::SimCluster& cluster, const std::string& folder) {
  if (cluster.crashed_disk() != nullptr)
    return scenarios::write_disk(*cluster.crashed_disk(), folder);
  return Error{Errc::kInvalid,
               "--disk: this run reaches no crash point; for the files of its nodes, use --until "
               "with --out"};
}

Exit replay_here(const ReplayArguments& arguments, const RunPoint& until,
                 const scenarios::Recording& recording) {
  std::optional<StdoutToStderr> diverted(std::in_place);
  StracedCalls calls;
  std::optional<scenarios::GuardedRun> guarded;
  scenarios::SimRun& run = *guarded.emplace(recording.request, [&](scenarios::SimRun& dying) {
    return recording.write_unfinished(dying);
  });
  if (const Status watched = calls.watch(arguments.filter, run.simulation()); !watched) {
    guarded->end_capture();
    return refuse_replay(watched.error());
  }
  if (until.event || until.time) {
    if (until.event) run.run_to_event(*until.event);
    if (until.time) run.run_to_time(*until.time);
    guarded->end_capture();
    const sim::Simulation& simulation = run.simulation();
    const auto events =
        calls.choose_lines(arguments.filter, read_recorded(simulation.trace()), simulation.now());
    if (!events) return refuse_replay(events.error());
    const Status kept =
        arguments.out.empty() ? Status() : write_node_files(arguments.out, run.cluster());
    if (!kept) return refuse_replay(kept.error());
    const Inspected stop = describe_stop(run, *events);
    const Result<Inspected> inspected = arguments.inspection.inspect(run);
    if (!inspected) return refuse_replay(inspected.error());
    diverted.reset();
    print_stop(*events, stop, *inspected, arguments.format);
    diverted.emplace();
    return inspected->exit;
  }
  run.run();
  guarded->end_capture();
  if (!arguments.disk.empty()) {
    const Status written = write_crashed_disk(run.cluster(), arguments.disk);
    diverted.reset();
    if (!written) return refuse_replay(written.error());
    print_text("wrote the disk to %s; $DATA is its folder data\n",
               reports::plain(arguments.disk).c_str());
    return Exit::kPassed;
  }
  const Result<Inspected> inspected = arguments.inspection.inspect(run);
  if (!inspected) return refuse_replay(inspected.error());
  Replayed replayed{.result = run.judge(), .inspected = *inspected};
  replayed.race = saved_race_text(arguments.run, hex16(replayed.result.trace_hash));
  const scenarios::RunFile& file = recording.file;
  const sim::TraceRecorder& trace = run.simulation().trace();
  if (!arguments.out.empty()) {
    const Status written = write_run_directory(arguments.out, file, replayed.result, run.cluster());
    if (!written) complain(written.error().message());
  }
  replayed.line = scenarios::to_json(scenarios::ResultLine{.request = recording.request,
                                                           .result = replayed.result,
                                                           .plant = file.plant,
                                                           .replay = file.replay});
  if (arguments.filter.is_given() || replayed.result.verdict != scenarios::RunVerdict::kPass) {
    replayed.trace = read_recorded(trace);
    replayed.events =
        calls.choose_lines(arguments.filter, *replayed.trace, failure_time(replayed.result));
  }
  guarded.reset();  // a destructor may still crash
  diverted.reset();
  return report_replay(arguments, file, replayed);
}

Exit report_death(const ReplayArguments& arguments, const scenarios::Recording& recording,
                  const scenarios::JobEnd& end) {
  const scenarios::Diagnosis found = scenarios::diagnose(end);
  if (end.is_fault_of_machine())
    return fail_with(Exit::kInfrastructure, "the run " + found.sentence);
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
    replayed.events = arguments.filter.choose_lines(trace.value(), found.place.now);
  }
  return report_replay(arguments, recording.file, replayed);
}

Exit run_replay(const Program& program, ReplayArguments& arguments) {
  if (arguments.run.empty() == arguments.seed.empty())
    return fail_with(Exit::kUsage, "replay needs either RUN or --seed");
  const Result<scenarios::RunFile> file = choose_run(program, arguments);
  if (!file) return refuse_replay(file.error());
  const Result<RunPoint> until = parse_run_point("--until", arguments.until);
  if (!until) return refuse_replay(until.error());
  if (const Status parsed = arguments.filter.parse(); !parsed) return refuse_replay(parsed.error());
  if (const Status fits = StracedCalls::check(arguments.filter, file->scenario); !fits)
    return refuse_replay(fits.error());
  if (const Status plant = switch_plant_on(file->plant); !plant)
    return refuse_replay(plant.error());
  scenarios::Recording recording = complete_recording(program.systems, *file, arguments.out);
  const Status prepared = arguments.inspection.prepare(recording.request, arguments.run,
                                                       arguments.out, arguments.until);
  if (!prepared) return refuse_replay(prepared.error());
  const auto replay = [&] { return replay_here(arguments, *until, recording); };
  if (arguments.no_fork || has_debugger()) return replay();
  return replay_in_child(recording, replay, [&](const scenarios::JobEnd& end) {
    return report_death(arguments, recording, end);
  });
}

}  // namespace

void add_replay(CLI::App& app, Program& program) {
  auto arguments = std::make_shared<ReplayArguments>();
  CLI::App* command = app.add_subcommand(
      "replay", "Repeat a run, and print the operations or events that show its failure");
  command->add_option("RUN", arguments->run, "directory of a run, or its run.json");
  command->add_option("--seed", arguments->seed, "instead of RUN: a seed of the scenarios");
  command->add_option("--scenario", arguments->scenarios,
                      "with --seed: scenario files, or folders of them (default: " +
                          program.simulated_by_default() + ")");
  command->add_option(
      "--until", arguments->until,
      "stop at an event (81234) or a time (12.05s), and print the state of each node");
  command
      ->add_option("--set", arguments->settings,
                   "NAME=VALUE: change a field or option of the scenario, `seed` or `plant`")
      ->allow_extra_args(false);
  command->add_flag("--events", arguments->prints_events,
                    "print all events of the last 300 ms before the failure, up to 400 lines");
  arguments->filter.add_options(*command);
  command->add_option(
      "--out", arguments->out,
      "write the files of the run to this directory; with --until, those of the nodes");
  command
      ->add_option("--disk", arguments->disk,
                   "of a crash point: write the files that the crash has left to this new folder")
      ->excludes("--until", "--out");
  arguments->inspection.add_options(*command);
  command->add_flag("--no-fork", arguments->no_fork,
                    "run in this process, as under a debugger; a crash then gets no report");
  add_format_option(*command, arguments->format);
  command->callback([arguments, &program] { program.exit = run_replay(program, *arguments); });
}

}  // namespace plumbline::cli
