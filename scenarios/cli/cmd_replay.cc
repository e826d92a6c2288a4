// plumbline replay: one run again, in detail. It first says whether this is the same run as the one
// that was recorded.

#include <filesystem>

#include "nodes/base/hex.h"
#include "reports/text.h"
#include "reports/trace_reader.h"
#include "scenarios/cli/changed_inputs.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/line_filter.h"
#include "scenarios/cli/plant_switch.h"
#include "scenarios/cli/replay_process.h"
#include "scenarios/cli/suite_files.h"
#include "scenarios/cli/terminal.h"
#include "scenarios/explore/crashes/diagnosis.h"
#include "scenarios/explore/run_outcome.h"
#include "scenarios/explore/seed_job.h"
#include "scenarios/spec/seeds.h"
#include "sim/simulated_code.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;

struct ReplayArguments {
  std::string run;
  std::string seed;
  std::vector<std::string> scenarios;
  std::vector<std::string> settings;
  std::string until;
  std::string out;
  std::string format = "text";
  bool no_fork = false;
  LineFilter filter;
};

// What is printed of a run that has ended.
struct Replayed {
  scenarios::RunResult result;
  std::string line;  // of results.jsonl
  Result<std::vector<std::string>> events = std::vector<std::string>();
  std::optional<reports::Death> death = {};
  std::vector<std::string> changes = {};  // of the machine, if the trace is not the recorded one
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

Exit refuse_replay(const Error& error) {
  complain(error.detail);
  return Exit::kUsage;
}

TrueTime failure_time(const scenarios::RunResult& result) {
  return result.at == TrueTime{} ? result.ended : result.at;
}

Exit exit_of_replay(const scenarios::RunFile& file, const scenarios::RunResult& result) {
  using scenarios::RunVerdict;
  const bool passed = result.verdict == RunVerdict::kPass;
  const bool differs = !file.trace_hash.empty() && file.trace_hash != hex16(result.trace_hash);
  if (differs && file.build == build_id_for(file.scenario))
    return passed ? Exit::kNondeterminism : Exit::kViolation;
  if (passed) return Exit::kPassed;
  if (result.property == scenarios::kUnsupportedProgram) return Exit::kUsage;
  return result.verdict == RunVerdict::kIndeterminate ? Exit::kIndeterminate : Exit::kViolation;
}

// The line of results.jsonl, and what only a replay knows.
void print_replay_json(const scenarios::RunFile& file, const Replayed& replayed, bool is_filtered) {
  reports::Json json = reports::parsed(replayed.line);
  if (replayed.death) {
    json["death"] = reports::death_json(*replayed.death);
  } else if (!file.plant.empty()) {
    json["planted"] = scenarios::plant_executions();
  }
  json["recorded"] = {{"trace_hash", file.trace_hash}, {"build", file.build}};
  if (!replayed.changes.empty()) json["changes"] = replayed.changes;
  if (file.is_edited) json["edited"] = true;
  if (is_filtered || replayed.result.verdict != scenarios::RunVerdict::kPass)
    json["last_events"] = *replayed.events;
  print_json(json);
}

void print_stop(scenarios::SimRun& run, const std::vector<std::string>& events,
                const std::string& format) {
  const sim::Simulation& simulation = run.simulation();
  if (format == "json") {
    const std::string nodes = run.describe_nodes();
    return print_json({{"event", simulation.events()},
                       {"at_us", simulation.now().ns / 1'000},
                       {"last_events", events},
                       {"nodes", reports::lines_of(nodes)}});
  }
  print_events(events);
  print_text("stopped at event %llu, %.6f s\n%s",
             static_cast<unsigned long long>(simulation.events()),
             static_cast<double>(simulation.now().ns) / 1e9, run.describe_nodes().c_str());
}

void print_replay(const scenarios::RunFile& file, const Replayed& replayed, bool is_filtered) {
  const scenarios::RunResult& result = replayed.result;
  print_text("%s %s: %s%s%s\n", file.scenario.name.c_str(), scenarios::seed_text(file.seed).c_str(),
             scenarios::name_of(result.verdict), result.property.empty() ? "" : ", ",
             result.property.c_str());
  const bool failed = result.verdict != scenarios::RunVerdict::kPass;
  if (is_filtered)
    print_text("%s:\n", reports::counted(replayed.events->size(), "chosen line").c_str());
  if (failed && !is_filtered) print_text("the last events:\n");
  print_events(*replayed.events);
  if (failed) print_text("%s\n", result.sentence.c_str());
  for (std::size_t i = 1; i < result.stalls.size(); ++i)
    print_text("  %s\n", reports::plain(result.stalls[i].text).c_str());
  for (const std::string_view line : reports::lines_of(result.nodes))
    print_text("  %s\n", reports::plain(line).c_str());
  if (!result.last_output.empty()) print_text("its last output:\n%s", result.last_output.c_str());
  if (replayed.death) print_text("%s", death_text(*replayed.death, result.sentence).c_str());
  if (!result.unused_overrides.empty()) {
    print_text("%zu of %zu overrides had no effect, first %s: %s\n", result.unused_overrides.size(),
               file.overrides.size(), result.unused_overrides.front().c_str(),
               file.build == build_id_for(file.scenario)
                   ? "the run ended before these decisions"
                   : "the run ended before these decisions, or the code has changed");
  }
  const std::string hash = hex16(result.trace_hash);
  if (file.is_edited) {
    print_text("trace hash %s; the run was changed after it was recorded\n", hash.c_str());
  } else if (file.trace_hash.empty()) {
    print_text("trace hash %s, %llu events\n", hash.c_str(),
               static_cast<unsigned long long>(result.events));
  } else if (file.trace_hash == hash) {
    print_text("trace hash %s, identical to the recorded run\n", hash.c_str());
  } else if (!replayed.changes.empty()) {
    print_text("trace hash %s; the run was recorded with %s, and since then:\n", hash.c_str(),
               file.trace_hash.c_str());
    print_events(replayed.changes);
  } else if (file.build != build_id_for(file.scenario)) {
    print_text("trace hash %s; the run was recorded with %s by another build (%s)\n", hash.c_str(),
               file.trace_hash.c_str(), file.build.c_str());
  } else {
    print_text("trace hash %s, but the same build recorded %s: the run is not deterministic\n",
               hash.c_str(), file.trace_hash.c_str());
  }
}

// Those of shrunk.json are in the folder shrunk.
std::string recorded_inputs(const fs::path& run) {
  for (const fs::path& folder : {run, run.parent_path() / run.stem(), run.parent_path()}) {
    if (const auto text = reports::file_content(folder / scenarios::kInputsFile)) return *text;
  }
  return {};
}

Exit report_replay(const ReplayArguments& arguments, const scenarios::RunFile& file,
                   const Replayed& replayed) {
  if (!replayed.events) return refuse_replay(replayed.events.error());
  const auto print = arguments.format == "json" ? print_replay_json : print_replay;
  print(file, replayed, arguments.filter.is_given());
  return exit_of_replay(file, replayed.result);
}

Exit replay_here(const ReplayArguments& arguments, const RunPoint& until,
                 const scenarios::Recording& recording) {
  std::optional<StdoutToStderr> diverted(std::in_place);
  std::optional<scenarios::GuardedRun> guarded;
  scenarios::SimRun& run = *guarded.emplace(recording.request, [&](scenarios::SimRun& dying) {
    return recording.write_unfinished(dying);
  });
  if (until.event || until.time) {
    if (until.event) run.run_to_event(*until.event);
    if (until.time) run.run_to_time(*until.time);
    guarded->end_capture();
    const sim::Simulation& simulation = run.simulation();
    const auto events =
        arguments.filter.choose_lines(read_recorded(simulation.trace()), simulation.now());
    if (!events) return refuse_replay(events.error());
    const Status kept =
        arguments.out.empty() ? Status() : write_node_files(arguments.out, run.cluster());
    if (!kept) return refuse_replay(kept.error());
    diverted.reset();
    print_stop(run, *events, arguments.format);
    diverted.emplace();
    return Exit::kPassed;
  }
  run.run();
  guarded->end_capture();
  Replayed replayed{run.judge()};
  const scenarios::RunFile& file = recording.file;
  if (!file.trace_hash.empty() && file.trace_hash != hex16(replayed.result.trace_hash))
    replayed.changes = changed_inputs(recorded_inputs(arguments.run),
                                      run.cluster().further_files()[scenarios::kInputsFile]);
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
    replayed.events =
        arguments.filter.choose_lines(read_recorded(trace), failure_time(replayed.result));
  }
  guarded.reset();  // a destructor may still crash
  diverted.reset();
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
    replayed.events = arguments.filter.choose_lines(trace.value(), found.place.now);
  }
  return report_replay(arguments, recording.file, replayed);
}

Exit run_replay(const Program& program, ReplayArguments& arguments) {
  const Result<scenarios::RunFile> file = choose_run(program, arguments);
  if (!file) return refuse_replay(file.error());
  const Result<RunPoint> until = parse_run_point("--until", arguments.until);
  if (!until) return refuse_replay(until.error());
  if (const Status parsed = arguments.filter.parse(); !parsed) return refuse_replay(parsed.error());
  if (const Status plant = switch_plant_on(file->plant); !plant)
    return refuse_replay(plant.error());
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
  command
      ->add_option("--set", arguments->settings,
                   "NAME=VALUE: change a field or option of the scenario, `seed` or `plant`")
      ->allow_extra_args(false);
  arguments->filter.add_options(*command);
  command->add_option(
      "--out", arguments->out,
      "write the files of the run to this directory; with --until, those of the nodes");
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
