#include "scenarios/cli/shared_options.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "checker/history/workloads.h"
#include "nodes/base/assert.h"
#include "nodes/base/parse_number.h"
#include "nodes/base/typed_text.h"

namespace plumbline::cli {
namespace {

constexpr const char* kSubjectTask = "What to test";
constexpr const char* kLoadTask = "Load, faults and promise";
constexpr const char* kSeedsTask = "Seeds and results";

constexpr SharedOption kSharedOptions[] = {
    {"SCENARIO", "", "", kSubjectTask, "scenario files, or folders of them"},
    {"--bin", "", "PROGRAM", kSubjectTask, "a node that speaks Maelstrom's protocol"},
    {"--server", "", "SCRIPT", kSubjectTask, "the script and client of any server"},
    {"--run", "", "COMMAND", kSubjectTask, "a test program, under seeded schedules"},
    {"--target", "", "ADDRESS,...", kSubjectTask, "servers that run already"},
    {"--launch", "", "COMMAND", kSubjectTask, nullptr},
    {"--workload", "-w", "NAME", kLoadTask, "such as register, set or list-append"},
    {"--nodes", "-n,--node-count,--node", "N", kLoadTask, "number of nodes"},
    {"--time", "--time-limit,--duration", "SECONDS", kLoadTask, "length of a run"},
    {"--rate", "", "N", kLoadTask, "requests a second, of all clients"},
    {"--clients", "--concurrency", "N", kLoadTask, "number of clients; 2n is two for each node"},
    {"--keys", "--key-count", "N", kLoadTask, nullptr},
    {"--faults", "--nemesis", "KIND,...", kLoadTask, "none, or those of `explain faults`"},
    {"--fault-interval", "--nemesis-interval", "SECONDS", kLoadTask, nullptr},
    {"--fault-length", "", "SECONDS", kLoadTask, nullptr},
    {"--level", "--consistency-models", "LEVEL", kLoadTask, "the guarantee to check"},
    {"--may-lose-writes", "", "", kLoadTask, nullptr},
    {"--seeds", "--test-count", "N", kSeedsTask, "number of seeds, or a range A..B"},
    {"--seed", "", "SEED", kSeedsTask, "one particular seed"},
    {"--seed-base", "", "SEED", kSeedsTask, nullptr},
    {"--jobs", "", "N", kSeedsTask, "seeds that run at the same time"},
    {"--max-failures", "", "N", kSeedsTask, "stop after this number of failures"},
    {"--time-budget", "", "SECONDS", kSeedsTask, nullptr},
    {"--shard", "", "I/N", kSeedsTask, nullptr},
    {"--check-determinism", "", "PERCENT", kSeedsTask, nullptr},
    {"--search", "", "", kSeedsTask, nullptr},
    {"--regressions", "", "FOLDER", kSeedsTask, nullptr},
    {"--out", "", "PATH", kSeedsTask, "folder for reports and failed runs"},
    {"--ledger", "", "FILE", kSeedsTask, "sorts failures into new, known and fixed"},
    {"--baseline", "", "FILE", kSeedsTask, nullptr},
    {"--expect-ledger", "", "", kSeedsTask, nullptr},
    {"--accept", "", "FILE", kSeedsTask, nullptr},
    {"--explain", "", "SECONDS", kSeedsTask, nullptr},
    {"--artifact", "", "NAME", kSeedsTask, nullptr},
    {"--format", "", "", kSeedsTask, "json is for scripts"},
};

constexpr std::pair<std::string_view, std::string_view> kLevelNames[] = {
    {"strong-serializable", "strict-serializable"},
    {"conflict-serializable", "serializable"},
    {"causal-cerone", "causal"},
    {"PL-1", "read-uncommitted"},
    {"PL-2", "read-committed"},
    {"PL-2+", "consistent-view"},
    {"PL-2.99", "repeatable-read"},
    {"PL-3", "serializable"},
    {"PL-CS", "cursor-stability"},
    {"PL-SI", "snapshot-isolation"},
    {"PL-SS", "strict-serializable"}};

}  // namespace

std::span<const SharedOption> shared_options() { return kSharedOptions; }

std::string all_names_of(std::string_view name) {
  const auto* const row = std::ranges::find(kSharedOptions, name, &SharedOption::name);
  PLUMB_ASSERT(row != std::end(kSharedOptions), std::string(name));
  return fmt::format("{}{}{}", name, row->other_names.empty() ? "" : ",", row->other_names);
}

std::string workload_for_nodes(const std::string& name) {
  for (const checker::MaelstromWorkload& one : checker::kMaelstromWorkloads) {
    // A broadcast is a set too, but has requests of its own.
    if (!name.empty() && one.generator == name && one.name != "broadcast")
      return std::string(one.name);
  }
  return name;
}

std::string workload_for_servers(const std::string& name) {
  const auto found = checker::find_workload(name);
  return found && !found.value()->generator.empty() ? std::string(found.value()->generator) : name;
}

std::string level_named(std::string name) {
  name = std::string(trimmed(name));
  for (const auto& [of_elle, ours] : kLevelNames) {
    if (name == of_elle) return std::string(ours);
  }
  return name;
}

Result<NodesOption> parse_nodes(const std::vector<std::string>& values, std::int64_t most) {
  NodesOption nodes;
  std::optional<std::int64_t> count;
  for (const std::string& value : values) {
    if (const auto number = parse_number<std::int64_t>(trimmed(value))) {
      count = number;
      continue;
    }
    for (const std::string& name : CLI::detail::split(value, ','))
      nodes.names.emplace_back(trimmed(name));
  }
  if (count) nodes.names.clear();
  nodes.count = count.value_or(std::ssize(nodes.names));
  if (nodes.count >= 1 && nodes.count <= most) return nodes;
  return Error{Errc::kInvalid,
               fmt::format("--nodes asks for {} nodes; give 1 to {}", nodes.count, most)};
}

Result<std::int64_t> parse_clients(std::string_view text, std::int64_t nodes, std::int64_t most) {
  const bool is_per_node = text.ends_with('n');
  const std::int64_t clients =
      parse_number<std::uint16_t>(text.substr(0, text.size() - is_per_node)).value_or(0) *
      (is_per_node ? nodes : 1);
  if (clients >= 1 && clients <= most) return clients;
  return Error{
      Errc::kInvalid,
      fmt::format("--clients {}: give 1 to {} clients, as 6, or as 2n for two at each node", text,
                  most)};
}

Result<scenarios::Range> parse_seconds_range(const char* option, std::string_view text) {
  const auto read = [](std::string_view one) {
    if (one.ends_with('s')) one.remove_suffix(1);
    return parse_number<double>(one).value_or(-1);
  };
  const std::size_t dots = text.find("..");
  const double low = read(text.substr(0, dots));
  const double high = dots == std::string_view::npos ? low : read(text.substr(dots + 2));
  if (!(low >= 0 && low <= high && high >= 0.1 && high <= 3'600)) {
    return Error{
        Errc::kInvalid,
        fmt::format("{} {}: give seconds from 0.1 to 3600, such as 5 or 0..20", option, text)};
  }
  return scenarios::Range{std::llround(low * 1'000), std::llround(high * 1'000)};
}

}  // namespace plumbline::cli
