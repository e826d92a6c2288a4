#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "scenarios/campaign/crashes/recording.h"
#include "scenarios/run/run_directory.h"
#include "scenarios/system/systems.h"

namespace plumbline::scenarios {

// What one process does with one seed, from the drawn scenario to the line of results.jsonl.
struct SeedJob {
  RunRequest request;
  std::string plant;                  // woven bug that is on, "" for none
  std::string out;                    // output directory; failures leave a run directory below it
  std::string program = "plumbline";  // in the command that replays it
  bool check_determinism = false;
  // If it passes, its second run may begin at the same snapshots, and needs no new process.
  bool trusts_snapshots = false;
  // A failure with one of these identities gets only its line, and no second run and no files.
  // An assertion with one of them stays among the seeds whose determinism is checked.
  std::set<std::string> known_failures = {};

  std::string run_directory() const;  // relative to `out`
  std::string replay_command() const;
  Recording recording() const;
  // They write the files of the run. The job must outlive them.
  LastWords last_words() const;
};

// Scenario and seed to a complete request. REQUIRES: `systems` has completed the scenario.
RunRequest draw_request(const Systems& systems, const Scenario& scenario, std::uint64_t seed);
// The same run again.
RunRequest request_of(const Systems& systems, const RunFile& file);

// To be called in a process of its own. Returns the line, without newline. The failures of a
// program get their complete trace from its second run; see trace_completing_job() for the others.
std::string run_seed(const SeedJob& job);
// The same for a run of the job's request that has already begun.
std::string finish_seed(const SeedJob& job, SimRun& run);

// Switches a woven bug on in this process. False when this build has no such plant.
bool select_plant(const std::string& id);
// How often the code of that bug has run in this process.
std::uint64_t plant_executions();

}  // namespace plumbline::scenarios
