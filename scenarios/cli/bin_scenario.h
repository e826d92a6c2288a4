#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/cli/commands.h"
#include "scenarios/spec/subject.h"

namespace plumbline::cli {

inline constexpr std::int64_t kBinNodesMax = 50;

// With the defaults of `sim --bin`.
struct BinArguments {
  std::string bin;
  std::string workload;
  scenarios::ProgramSpec program;
  std::int64_t nodes = 3;
  std::int64_t seconds = scenarios::kMaelstromSubject.seconds;
  double rate = 10;
  std::string concurrency = "2n";
  std::int64_t keys = 3;
  std::optional<std::int64_t> latency_ms;
  std::string latency_shape = "constant";
  std::vector<std::string> faults;
  double fault_interval = 5;
  std::string availability = "0";
  // As the command line has them. They replace `nodes` and `fault_interval`.
  std::vector<std::string> node_values = {};
  std::string fault_intervals = {};
};

// `words` are the arguments for the node. Errors: kInvalid, with the option that is wrong.
Result<Suite> suite_of_node(const BinArguments& given, const std::vector<std::string>& words);

}  // namespace plumbline::cli
