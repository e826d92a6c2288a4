#pragma once

#include <CLI/CLI.hpp>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/result.h"
#include "scenarios/spec/scenario.h"

// The options that `sim`, `real` and `maelstrom test` have in common: one name for each, and the
// same values. Errors: kInvalid, with the option and what to give.
namespace plumbline::cli {

struct SharedOption {
  std::string_view name;
  std::string_view other_names;  // of Maelstrom, and of earlier releases
  const char* value;             // stands for the value in the help
  const char* task;              // its heading in the help
  const char* brief;             // its line in --help; null if only --help-all has it
};
// In the order of the help.
std::span<const SharedOption> shared_options();
// For CLI11: "--time,--time-limit,--duration". REQUIRES: the table has this name.
std::string all_names_of(std::string_view name);

// Each mode takes the names of the other's workloads too. An unknown name stays as it is.
std::string workload_for_nodes(const std::string& name);
std::string workload_for_servers(const std::string& name);
// Our name for a level that Elle calls otherwise.
std::string level_named(std::string name);

// Each value of --nodes is a number, or names with commas between them. A number has precedence.
struct NodesOption {
  std::int64_t count = 0;
  std::vector<std::string> names = {};
};
Result<NodesOption> parse_nodes(const std::vector<std::string>& values, std::int64_t most);
// "6", or "2n" for two at each node.
Result<std::int64_t> parse_clients(std::string_view text, std::int64_t nodes, std::int64_t most);
// "5" or "0.5..20", in milliseconds.
Result<scenarios::Range> parse_seconds_range(const char* option, std::string_view text);

}  // namespace plumbline::cli
