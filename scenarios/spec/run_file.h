#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/keyed_random.h"
#include "nodes/base/result.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::scenarios {

// After all events up to the time `at`, the run continues under another seed.
struct Future {
  Duration at;
  std::uint64_t seed = 0;

  friend bool operator==(const Future&, const Future&) = default;
};

// The run from which another was shrunk.
struct WholeRun {
  Scenario scenario;
  std::uint64_t seed = 0;
  std::vector<Override> overrides;
  std::vector<Future> futures;
};

// How the first neighbours (explore/neighbours.h) ended with the build that had the failure.
struct NeighbourCounts {
  std::uint32_t runs = 0;
  std::vector<std::uint32_t> failed;  // their numbers, from 1
};

// All that the programs of a run have printed to one log.
struct LogHash {
  std::string log;  // "n0", "nodes/n1.log"
  std::string hash;

  friend bool operator==(const LogHash&, const LogHash&) = default;
};

// run.json: one run, complete. The scenario is a drawn one, so scenario, seed, overrides and
// futures determine the run. Its outcome is kept for the comparison with a replay.
struct RunFile {
  Scenario scenario;
  std::uint64_t seed = 0;
  std::vector<Override> overrides;
  std::string plant;  // empty: none
  std::string build;
  std::string trace_hash;
  std::string verdict;
  std::string property;
  std::string replay;           // the command that replays it
  std::vector<Future> futures;  // in the order of their times, which differ
  // Otherwise the file leaves out the settings of Raft that have their default values.
  bool has_raft_settings = true;
  std::string identity = {};  // of its failure: run/identity.h
  std::optional<WholeRun> whole = {};
  std::optional<NeighbourCounts> neighbours = {};
  std::string reversed_by = {};  // of a regression: the plant that undoes its fix
  // The run differs from the one that was saved. `trace_hash` is empty then.
  bool is_edited = false;
  std::vector<LogHash> logs = {};  // of a program, sorted
};

// Errors as of load_scenario().
Result<RunFile> load_run(const std::string& path);
Result<RunFile> parse_run(std::string_view text, std::string_view origin);
std::string to_json(const RunFile& run);
// The run with one "NAME=VALUE". NAME is seed, plant, or a field or option of the scenario, such as
// nodes, cluster.nodes or workloads.0.keys. Errors: kInvalid.
Result<RunFile> with_setting(const RunFile& run, std::string_view setting);
// Errors: kIo.
Status save_run(const RunFile& run, const std::string& path);

}  // namespace plumbline::scenarios
