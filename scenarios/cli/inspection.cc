#include "scenarios/cli/inspection.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <memory>

#include "nodes/base/hex.h"
#include "reports/text.h"
#include "scenarios/processes/launch/child_process.h"
#include "scenarios/subjects/common/failures/inspectable.h"
#include "sim/linux/hosts/hosts.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/vitals.h"

namespace plumbline::cli {
namespace {

namespace fs = std::filesystem;
using scenarios::seconds_text;

constexpr std::uint64_t kAskedCoreGib = 4;
constexpr Duration kExecLimit = seconds(60);
// The run goes on for so long after the command, so that the node can react to it.
constexpr Duration kExecEcho = milliseconds(100);
constexpr std::size_t kExecOutputMax = 16 << 20;

Result<NodeId> find_inspected_node(const std::string& option, const std::string& name,
                                   const scenarios::Scenario& scenario) {
  if (!programs::is_supervised(scenario)) {
    return Error{Errc::kInvalid,
                 option +
                     " needs a program under the supervisor, as in a run of --server, --run, or "
                     "--bin without --lockstep; " +
                     (scenario.subject().has_processes
                          ? "attach a debugger to the process of a lockstep node"
                          : "for " + scenario.name + ", start the replay itself in a debugger")};
  }
  std::string known;
  for (std::uint32_t node = 1; node <= scenario.cluster.nodes.low + scenario.cluster.spares.low;
       ++node) {
    if (name == scenario.node_name(node)) return NodeId(node);
    known += (known.empty() ? "" : ", ") + scenario.node_name(node);
  }
  return Error{Errc::kInvalid, option + " " + name + ": this run has only the nodes " + known};
}

// Each moment has a folder of its own, so that a user can compare two.
fs::path choose_folder_of_cores(const std::string& run, const std::string& out,
                                const std::string& until) {
  std::error_code error;
  fs::path top = fs::is_directory(run, error) ? fs::path(run) : fs::path(run).parent_path();
  if (run.empty() || !fs::exists(top / "verdict.json", error)) top = "out";
  return (out.empty() ? top : fs::path(out)) / programs::kCoresFolder /
         (until.empty() ? "end" : until);
}

void add_core(const programs::Core& core, Inspected& found) {
  const programs::CoreFile& file = core.file;
  const std::string command = inputs::masked(file.command);
  reports::Json json = {{"node", core.node},
                        {"at_us", core.at.ns / 1'000},
                        {"process", file.process},
                        {"command", reports::plain(command)},
                        {"threads", file.threads}};
  found.text +=
      fmt::format("core of process {} of {} at {}, with {}{}: {}\n", file.process, core.node,
                  seconds_text(core.at), reports::counted(file.threads, "thread"),
                  file.signal == 0 ? "" : fmt::format(" and the fatal signal {}", file.signal),
                  reports::plain(reports::shortened(command, 80)));
  if (file.signal != 0) json["signal"] = file.signal;
  if (file.error.empty()) {
    json.update({{"file", file.path},
                 {"gdb", core.gdb_command()},
                 {"bytes_left_out", file.bytes_left_out}});
    found.text += "  " + core.gdb_command() + "\n";
  } else {
    json["error"] = file.error;
    found.text += "  " + file.error + "; choose another place with --out\n";
    found.exit = Exit::kInfrastructure;
  }
  if (file.bytes_left_out > 0)
    found.text += fmt::format(
        "  it lacks {} MiB of memory, because a core has at most {} GiB, and no mapping of more "
        "than 256 GiB\n",
        (file.bytes_left_out >> 20) + 1, kAskedCoreGib);
  found.json["cores"].push_back(json);
}

Status add_cores(scenarios::SimRun& run, NodeId node, Inspected& found) {
  const sim::Simulation& simulation = run.simulation();
  programs::Inspectable& cluster = programs::inspectable_of(run);
  if (simulation.is_up(node)) cluster.write_cores(node);
  for (const programs::Core& core : cluster.cores()) add_core(core, found);
  if (!cluster.cores().empty()) return {};
  return Error{Errc::kInvalid, fmt::format("--core {0}: {0} has no process at {1}, and no signal "
                                           "has crashed one; give another time with --until",
                                           simulation.name(node), seconds_text(simulation.now()))};
}

std::string log_of_node(scenarios::SimRun& run, NodeId node) {
  return run.cluster().further_files()["nodes/" + run.simulation().name(node) + ".log"];
}

std::string with_line_end(const std::string& text) {
  return text.empty() || text.ends_with('\n') ? text : text + "\n";
}

Status check_host(const sim::Simulation& simulation, NodeId node) {
  const std::string head = "--exec " + simulation.name(node) + ": ";
  const std::string now = seconds_text(simulation.now());
  if (!simulation.aborted().empty())
    return Error{Errc::kInvalid,
                 head + "the run has ended at " + now + "; give an earlier time with --until"};
  if (simulation.is_up(node)) return {};
  return Error{Errc::kInvalid,
               head + "this node is down at " + now + "; give another time with --until"};
}

// Why a command has no status of its own, or empty.
std::string explain_missing_status(scenarios::SimRun& run, NodeId node, bool has_lost_host,
                                   bool has_status) {
  const sim::Simulation& simulation = run.simulation();
  if (has_lost_host) return "its host went down at " + seconds_text(simulation.now());
  if (has_status) return {};
  if (!simulation.aborted().empty()) return "the run ended first";
  return fmt::format("it still ran after {} simulated seconds{}", kExecLimit.ns / seconds(1).ns,
                     simulation.is_paused(node) ? ", and its host is paused" : "");
}

void run_command(scenarios::SimRun& run, NodeId node, const std::string& line, Inspected& found) {
  const sim::TimedScope timed;
  sim::Simulation& simulation = run.simulation();
  const std::string log_before = log_of_node(run, node);
  const auto start = simulation.incarnation(node);
  const auto has_lost_host = [&] {
    return !simulation.is_up(node) || simulation.incarnation(node) != start;
  };
  std::string output;
  const auto process = dynamic_cast<programs::InspectableHosts&>(run.cluster())
                           .execute(node, line, [&](std::string_view bytes) {
                             output += bytes.substr(0, kExecOutputMax - output.size());
                           });
  simulation.run_until([&] { return process->status().has_value(); },
                       simulation.now() + kExecLimit);
  const std::optional<int> status = process->status();
  const TrueTime ended = simulation.now();
  const std::string missing =
      explain_missing_status(run, node, has_lost_host(), status.has_value());
  if (missing.empty()) simulation.run_until(ended + kExecEcho);
  std::string log = log_of_node(run, node);
  log.erase(0, log.starts_with(log_before) ? log_before.size() : log.size());

  const bool is_cut = output.size() == kExecOutputMax;
  output = inputs::masked(output);
  reports::Json& json = found.json["exec"];
  json = {{"output", output},
          {"log", log},
          {"at_us", ended.ns / 1'000},
          {"trace_hash", hex16(simulation.trace().hash())}};
  found.text += "the output of the command:\n" + with_line_end(output);
  if (is_cut) found.text += "(the rest is left out)\n";
  if (!log.empty())
    found.text += simulation.name(node) + " logged meanwhile:\n" + with_line_end(log);
  if (missing.empty()) {
    const auto end = harness::ProcessEnd::of_status(*status);
    json[end.by_signal ? "signal" : "status"] = end.code;
    found.text += "the command ended at " + seconds_text(ended) + " with " + end.text() + "\n";
  } else {
    json["error"] = missing;
    found.text += "the command did not end: " + missing + "\n";
    found.exit = worst(found.exit, Exit::kIndeterminate);
  }
}

void add_end_of_run(scenarios::SimRun& run, Inspected& found) {
  if (run.simulation().aborted().empty()) return;
  run.run();
  const std::string sentence = run.judge().sentence;
  found.json["exec"]["end_of_run"] = sentence;
  found.text += "the run ended at " + seconds_text(run.simulation().now()) + ": " + sentence + "\n";
}

}  // namespace

void Inspection::add_options(CLI::App& command) {
  command
      .add_option_function<std::string>(
          "--core", [this](const std::string& node) { core_ = node; },
          "NODE: write a core file of each of its processes at --until, or at the end, and print "
          "the gdb command")
      ->excludes("--disk");
  command
      .add_option("--exec", exec_,
                  "NODE COMMAND: run a shell command on the host of this node at --until, and "
                  "print its output")
      ->expected(2)
      ->allow_extra_args(false)
      ->needs("--until");
}

Status Inspection::prepare(scenarios::RunRequest& request, const std::string& run,
                           const std::string& out, const std::string& until) {
  const scenarios::Scenario& scenario = request.scenario;
  if (!exec_.empty()) {
    if (scenario.subject().has_processes && !scenario.subject().has_hosts)
      return Error{
          Errc::kInvalid,
          "--exec needs a host, which a node of --bin does not have; use --core or --strace"};
    const Result<NodeId> node = find_inspected_node("--exec", exec_.front(), scenario);
    if (!node) return node.error();
    if (until.empty() || exec_.back().empty())
      return Error{Errc::kInvalid,
                   "--exec needs a time and a command: --until 2s --exec n1 'ls -l'"};
    exec_node_ = *node;
  }
  if (!core_) return {};
  const Result<NodeId> node = find_inspected_node("--core", *core_, scenario);
  if (!node) return node.error();
  core_node_ = *node;
  programs::order_cores(request, {.folder = choose_folder_of_cores(run, out, until),
                                  .node = *core_,
                                  .includes_hangs = true,
                                  .bytes_max = kAskedCoreGib << 30});
  return {};
}

Result<Inspected> Inspection::inspect(scenarios::SimRun& run) const {
  Inspected found;
  if (const Status up = exec_.empty() ? Status() : check_host(run.simulation(), exec_node_); !up)
    return up.error();
  if (const Status added = core_ ? add_cores(run, core_node_, found) : Status(); !added)
    return added.error();
  if (exec_.empty()) return found;
  run_command(run, exec_node_, exec_.back(), found);
  add_end_of_run(run, found);
  return found;
}

}  // namespace plumbline::cli
