#pragma once

#include <CLI/CLI.hpp>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/cli/real_setup.h"

// The scenarios of `--server`. Errors: kInvalid.
namespace plumbline::cli {

// The options that stand for a scenario file.
struct ServerRun {
  std::string workload = "register";
  std::vector<std::string> faults = {"partition", "kill", "pause", "power-loss", "power-loss-all"};
  bool names_faults = false;
  std::int64_t nodes = 3;
  bool names_workload = false;
  bool names_nodes = false;
  std::int64_t keys = 3;
  std::optional<std::int64_t> clients = {};
  std::optional<std::int64_t> rate = {};
  std::string fault_length = {};
  std::string fault_interval = {};
  std::string client_count = {};  // as --clients has it; it replaces `clients`

  // What the seeds have in common. The scenario has no faults yet.
  struct Plan {
    scenarios::Scenario scenario;
    std::vector<scenarios::Fault> kinds;
    scenarios::Pacing pacing;
  };

  // As the options have them.
  Status set_nodes(const std::vector<std::string>& values, std::int64_t most);
  void set_rate(double given);

  void add_options(CLI::App& command);
  CLI::Option* add_fault_length(CLI::App& command);
  // Replaces the defaults by what the script declares, and by the number of targets, if any.
  void complete(const harness::ServerFile& file, std::size_t targets);
  // With the faults of that seed. `seconds` of 0 stands for the default.
  Result<scenarios::Scenario> draw(const harness::ServerFile& file, std::int64_t seconds,
                                   std::uint64_t seed) const;
  Result<Plan> plan(const harness::ServerFile& file, std::int64_t seconds) const;
};

void add_promise_options(CLI::App& command, std::string& level, bool& may_lose_writes);
// Only the second of them.
void add_loss_option(CLI::App& command, bool& may_lose_writes);

// The paths of the settings that only the simulator obeys, separated by commas.
std::string settings_without_effect(const scenarios::Scenario& scenario, const RealSetup& setup);

// Finds what would otherwise show only after the run, and completes the level.
// REQUIRES: the setup has a server.
Status fit_to_server(const scenarios::Scenario& scenario, RealSetup& setup);

}  // namespace plumbline::cli
