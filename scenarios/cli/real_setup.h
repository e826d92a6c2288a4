#pragma once

#include <optional>
#include <string>

#include "scenarios/processes/process_cluster.h"
#include "scenarios/spec/run_file.h"
#include "scenarios/subjects/script/server_file.h"
#include "scenarios/system/systems.h"

namespace plumbline::cli {

// What runs as the nodes of a real run. The run's directory keeps it, so that `shrink` can repeat
// the run. Errors: kInvalid, kIo.
struct RealSetup {
  std::string plumbd;
  std::string launch;
  std::string server;
  std::string level;
  std::string upgrade_from;
  bool on_hosts = false;
  std::optional<harness::ServerFile> server_file;  // set by open()
  bool may_lose_writes = false;
  bool has_targets = false;  // the servers run already

  static bool is_saved_in(const std::string& run);
  static Result<RealSetup> load(const std::string& run);
  Status save(const std::string& run) const;
  // `name`, followed by a hash if `out` has runs of that scenario with another server.
  std::string name_among_servers(const std::string& out, const std::string& name) const;
  // If `run` is one of `sim --server` or `sim --launch`: takes its server and its variables, and
  // returns it without what only the simulator obeys.
  std::optional<scenarios::RunFile> adopt_simulated_run(const std::string& run);

  // Checks the settings, and returns the systems that scenarios can name.
  Result<scenarios::Systems> open(const scenarios::Systems& own);
  // For a run in the directory `run`. It completes `system`, which must outlive that run.
  harness::ProcessClusterOptions cluster_options(scenarios::System& system,
                                                 const std::string& run) const;
  // What happened on real machines does not happen again, but the script can judge it again.
  std::string own_check_command(const scenarios::Scenario& scenario, std::uint64_t seed,
                                const std::string& run) const;
};

}  // namespace plumbline::cli
