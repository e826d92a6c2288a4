#pragma once

#include <optional>
#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "reports/json_fields.h"
#include "scenarios/cli/commands.h"
#include "scenarios/cli/exit_code.h"
#include "scenarios/run/sim_run.h"

namespace plumbline::cli {

// What an Inspection adds to the output of a replay.
struct Inspected {
  std::string text = {};
  reports::Json json = reports::Json::object();
  Exit exit = Exit::kPassed;
};

// `replay --core` and `replay --exec`: a look into a node where the replay stops.
class Inspection {
 public:
  // REQUIRES: the command has the options --until and --disk.
  void add_options(CLI::App& command);
  // Call this before the run is made. `run`, `out` and `until` are the arguments of the replay.
  // Errors: kInvalid if the scenario has no such node, or cannot serve an option.
  Status prepare(scenarios::RunRequest& request, const std::string& run, const std::string& out,
                 const std::string& until);
  // A command lets the simulation go on. Errors: kInvalid if the node has nothing to look at.
  Result<Inspected> inspect(scenarios::SimRun& run) const;

 private:
  std::optional<std::string> core_;
  std::vector<std::string> exec_;  // the node and the line
  NodeId core_node_;
  NodeId exec_node_;
};

}  // namespace plumbline::cli
