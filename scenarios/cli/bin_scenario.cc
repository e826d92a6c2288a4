#include "scenarios/cli/bin_scenario.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <filesystem>
#include <iterator>
#include <set>
#include <sstream>

#include "checker/history/names.h"
#include "nodes/base/for_terminal.h"
#include "scenarios/cli/shared_options.h"
#include "scenarios/run/checkout.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/subjects/maelstrom/program_system.h"
#include "scenarios/subjects/maelstrom/workloads.h"
#include "scenarios/workload/generators.h"

namespace plumbline::cli {
namespace {

// The ending may wait for timeouts, for an election and for gossip. Most runs end much sooner.
constexpr std::int64_t kEndingMs = 60'000;
constexpr std::int64_t kOperationsOfClientMax = 1'000'000;
constexpr std::string_view kEqualClocks = "equal-clocks";

Error refuse_option(const std::string& text) { return {Errc::kInvalid, for_terminal(text)}; }

// A file of the current folder needs no "./". What is no file may be a command with blanks.
std::vector<std::string> command_of(const std::string& bin) {
  std::error_code error;
  std::istringstream text(bin);
  std::vector<std::string> words(std::istream_iterator<std::string>(text), {});
  if (words.empty() || std::filesystem::exists(bin, error)) words = {bin};
  for (std::string& word : words) word = scenarios::relative_to_current_folder(word);
  if (words[0].find('/') == bin.npos && std::filesystem::is_regular_file(words[0], error))
    words[0].insert(0, "./");
  return words;
}

Result<scenarios::WorkloadSpec> workload_of(const BinArguments& arguments) {
  std::vector<std::string_view> names;
  for (const programs::WorkloadInfo& one : programs::kWorkloads) names.push_back(one.name);
  if (std::ranges::count(names, arguments.workload) == 0) {
    for (const scenarios::GeneratorInfo& one : scenarios::generators()) {
      if (workload_for_nodes(one.name) != one.name) names.emplace_back(one.name);
    }
    if (scenarios::generator_named(arguments.workload) != nullptr)
      return refuse_option("--workload " + arguments.workload +
                           ": Maelstrom's protocol has no such requests; use --server");
    return refuse_option("--workload: " +
                         checker::unknown_name("workload", arguments.workload, names));
  }
  const Result<std::int64_t> count = parse_clients(arguments.concurrency, arguments.nodes, 500);
  if (!count) return count.error();
  const std::int64_t clients = *count;
  if (!(arguments.rate >= 0)) return refuse_option("--rate: give a number of requests a second");
  const double operations = std::ceil(arguments.rate * static_cast<double>(arguments.seconds) /
                                      static_cast<double>(clients));
  if (operations > kOperationsOfClientMax)
    return refuse_option(
        "--rate and --time give each client more than 1,000,000 requests; lower one, or "
        "raise --clients");
  const std::int64_t quick_ms =
      std::max<std::int64_t>(1'000, 10 * arguments.latency_ms.value_or(0));
  scenarios::WorkloadSpec spec{.kind = arguments.workload,
                               .clients = clients,
                               .operations = std::max<std::int64_t>(1, std::llround(operations)),
                               .keys = arguments.keys,
                               .think_ms = 0,
                               .timeout_ms = arguments.workload == "lin-kv" ? quick_ms : 5'000,
                               .read_ppm = 500'000};
  if (!arguments.program.as_maelstrom) return spec;
  if (spec.kind == "g-counter") spec.read_ppm = 666'667;
  if (spec.kind != "lin-kv") return spec;
  spec.keys = std::max<std::int64_t>(1, clients / (2 * arguments.nodes));
  spec.cas_ppm = 333'333;
  return spec;
}

Status add_faults(const BinArguments& arguments, scenarios::Scenario& scenario) {
  std::set<scenarios::FaultKind> kinds;
  std::vector<std::string_view> names = {"none", kEqualClocks};
  for (const scenarios::FaultShape& shape : scenarios::fault_shapes())
    names.emplace_back(shape.name);
  for (const std::string& name : arguments.faults) {
    if (name == "none" || name == kEqualClocks) continue;
    const auto kind = scenarios::fault_kind_named(name);
    if (!kind) return refuse_option("--faults: " + checker::unknown_name("fault", name, names));
    if (arguments.program.as_maelstrom && !programs::is_of_maelstrom(*kind))
      return refuse_option(
          "--faults " + name +
          ": Maelstrom has only partition, kill and pause; use sim --bin for other faults");
    if (const std::uint32_t needed = shape_of(*kind).nodes_min(); arguments.nodes < needed)
      return refuse_option("--faults " + name + " needs at least --nodes " +
                           std::to_string(needed));
    kinds.insert(*kind);
  }
  if (kinds.empty() && !arguments.faults.empty()) return {};
  if (kinds.empty() && arguments.nodes == 1) {
    // Of the default kinds, a single node can have only `preempt`.
    if (!arguments.program.as_maelstrom && !arguments.program.lockstep) scenario.swarm.emplace();
    return {};
  }
  if (arguments.program.as_maelstrom)
    scenario.program->fault_interval_ms = std::llround(1'000 * arguments.fault_interval);
  const std::int64_t mean = std::clamp<std::int64_t>(
      std::llround(static_cast<double>(arguments.seconds) / arguments.fault_interval), 1, 500);
  scenario.swarm = {.kinds = {kinds.begin(), kinds.end()},
                    .count = {mean - mean / 2, mean + mean / 2}};
  // The durations of faults follow this, and the node's real timeouts are unknown.
  scenario.cluster.election_timeout_ms = {100, 1'000};
  return {};
}

Result<scenarios::ProgramSpec> program_of(const BinArguments& arguments,
                                          const std::vector<std::string>& words) {
  scenarios::ProgramSpec program = arguments.program;
  program.command = command_of(arguments.bin);
  program.command.insert(program.command.end(), words.begin(), words.end());
  std::error_code error;
  program.folder = std::filesystem::current_path(error);
  for (const std::string& word : program.command) {
    if (word.empty() || for_terminal(word + program.folder) != word + program.folder)
      return refuse_option("--bin: \"" + word + "\" in " + program.folder +
                           " is empty or not printable UTF-8; use another name");
  }
  double share = 1;
  const bool is_share =
      arguments.availability == "total" || CLI::detail::lexical_cast(arguments.availability, share);
  if (!(is_share && share >= 0 && share <= 1))
    return refuse_option("--availability " + arguments.availability +
                         ": give total, or a share from 0 to 1");
  program.availability_ppm = std::llround(share * 1e6);
  program.requests_per_hour = std::llround(3'600 * arguments.rate);
  program.work_takes_time = std::ranges::count(arguments.faults, kEqualClocks) == 0;
  return program;
}

scenarios::NetworkSpec network_of(const BinArguments& arguments) {
  // Without any latency, two nodes that answer each other would stop the time.
  constexpr std::int64_t kLeastUs = 100;
  constexpr std::int64_t kMostUs = 10'000'000;  // the limit of a scenario
  scenarios::NetworkSpec network{.slow_ppm = 0};
  if (!arguments.latency_ms) return network;
  const std::int64_t mean = std::max(kLeastUs, 1'000 * *arguments.latency_ms);
  network.latency_us = mean;
  if (arguments.latency_shape == "uniform") network.latency_us = {kLeastUs, 2 * mean - kLeastUs};
  if (arguments.latency_shape == "exponential") {
    // Two uniform pieces have the same mean, and nearly the same median.
    network.latency_us = {kLeastUs, mean};
    network.slow_ppm = 250'000;
    network.slow_latency_us = std::min(4 * mean, kMostUs);
  }
  return network;
}

Result<BinArguments> with_parsed_values(BinArguments arguments) {
  arguments.workload = workload_for_nodes(arguments.workload);
  if (!arguments.node_values.empty()) {
    const Result<NodesOption> nodes = parse_nodes(arguments.node_values, kBinNodesMax);
    if (!nodes) return nodes.error();
    arguments.nodes = nodes->count;
    arguments.program.node_names = nodes->names;
  }
  if (arguments.fault_intervals.empty()) return arguments;
  const auto ms = parse_seconds_range("--fault-interval", arguments.fault_intervals);
  if (!ms) return ms.error();
  arguments.fault_interval = std::max(0.1, static_cast<double>(ms->low + ms->high) / 2'000);
  return arguments;
}

}  // namespace

Result<Suite> suite_of_node(const BinArguments& given, const std::vector<std::string>& words) {
  const Result<BinArguments> parsed = with_parsed_values(given);
  if (!parsed) return parsed.error();
  const BinArguments& arguments = *parsed;
  const Result<scenarios::WorkloadSpec> workload = workload_of(arguments);
  if (!workload) return workload.error();
  const Result<scenarios::ProgramSpec> program = program_of(arguments, words);
  if (!program) return program.error();
  scenarios::Scenario scenario;
  scenario.name = arguments.workload;
  scenario.system = scenarios::kMaelstromSubject.system;
  scenario.program = *program;
  scenario.workloads = {*workload};
  scenario.cluster.nodes = arguments.nodes;
  scenario.quiet_ms = kEndingMs + 200 * arguments.latency_ms.value_or(0);
  scenario.duration_ms = 1'000 * arguments.seconds + scenario.quiet_ms;
  scenario.clock = {.drift_ppm_max = 0, .offset_ms_max = 0};
  scenario.network = network_of(arguments);
  if (const std::string misfit = programs::misfit_of_levels(scenario); !misfit.empty())
    return refuse_option("--level: " + misfit);
  if (const std::string misfit = programs::misfit_of_names(scenario); !misfit.empty())
    return refuse_option("--nodes: " + misfit);
  if (const Status added = add_faults(arguments, scenario); !added) return added.error();
  return Suite{scenario};
}

}  // namespace plumbline::cli
