// on_hosts [--seed N] [--seconds N] [--servers N] [--summary 1] [--strace NODE] NODE:COMMAND...
// Runs shell commands on simulated hosts until the last of them ends, and exits with its status.
// A server's command starts in $DATA. The summary has the time, the trace's hash and the inputs.
// The system calls of --strace go to stderr.

#include <fmt/format.h>
#include <sys/wait.h>

#include <cstdio>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/hosts/hosts.h"
#include "sim/linux/hosts/trial_boot.h"
#include "sim/linux/protocol/host_protocol.h"
#include "sim/linux/supervisor/supervisor.h"
#include "sim/trace/trace_details.h"

namespace plumbline {
namespace {

constexpr int kUnsupported = 77;
constexpr int kUnfinished = 124;

hosts::Launch launch_of(int node, bool is_server, const std::string& command) {
  const std::string folder = supervisor::folder_of_host(node);
  return {.command = {"sh", "-c", (is_server ? "cd $DATA; " : "") + command},
          .environment = {fmt::format("NODE={}", node), fmt::format("HOST=192.0.2.{}", node),
                          "DATA=" + folder + "/data"},
          .on_output = [](std::string_view bytes) { fmt::print("{}", bytes); },
          .on_log = [](std::string_view bytes) { fmt::print(stderr, "{}", bytes); }};
}

int run(const std::map<std::string, int>& flags, const std::vector<std::string>& commands) {
  sim::Simulation simulation({.seed = static_cast<std::uint64_t>(flags.at("--seed")),
                              .trace = {.keep = sim::TraceMemory::Keep::kAll}});
  sim::TraceDetails& details = *simulation.trace().details();
  details.straced = {NodeId(flags.at("--strace"))};
  details.take_system_calls = [](NodeId, std::string_view lines) {
    fmt::print(stderr, "{}", lines);
  };
  const auto stop = [&](NodeId, const std::string& kind, const std::string& text) {
    fmt::print(stderr, "{}: {}\n", kind, text);
    simulation.abort_run(kind);
  };
  const int servers = flags.at("--servers");
  const auto all = hosts::Hosts::open(simulation, {.servers = servers, .on_stop = stop});
  if (!all) {
    fmt::print(stderr, "{}\n", all.error().detail);
    return kUnsupported;
  }
  std::set<int> nodes;
  std::vector<std::unique_ptr<hosts::Process>> processes;
  for (const std::string& command : commands) {
    const int node = std::stoi(command);
    const NodeId id(node);
    if (nodes.insert(node).second)
      simulation.add_node(id, fmt::format("n{}", node),
                          [&](World& world) { return (*all)->boot(world); });
    simulation.start(id);
    processes.push_back(
        static_cast<hosts::Host*>(simulation.node(id))
            ->launch(launch_of(node, node <= servers, command.substr(command.find(':') + 1))));
    processes.back()->close_input();
  }
  simulation.run_until([&] { return processes.back()->status().has_value(); },
                       simulation.now() + seconds(flags.at("--seconds")));
  if (flags.at("--summary") != 0) {
    fmt::print("ns {} events {} hash {:x}\n", simulation.now().ns, simulation.events(),
               simulation.trace().hash());
    for (const auto& [path, hash] : (*all)->inputs()) fmt::print("input {} {:x}\n", path, hash);
  }
  const int status = processes.back()->status().value_or(W_EXITCODE(kUnfinished, 0));
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

}  // namespace
}  // namespace plumbline

int main(int argc, char** argv) {
  if (argc > 1 && argv[1] == plumbline::supervisor::kSuperviseHostsCommand)
    return plumbline::supervisor::supervise_hosts();
  std::map<std::string, int> flags = {
      {"--seed", 1}, {"--seconds", 60}, {"--servers", 3}, {"--summary", 0}, {"--strace", 0}};
  int next = 1;
  for (; next + 1 < argc && flags.contains(argv[next]); next += 2)
    flags[argv[next]] = std::stoi(argv[next + 1]);
  if (next == argc) return 2;
  if (const auto& need = plumbline::hosts::probe_hosts(); !need.is_met) {
    fmt::print(stderr, "this machine cannot boot a host: {}\n", need.remedy);
    return plumbline::kUnsupported;
  }
  return plumbline::run(flags, {argv + next, argv + argc});
}
