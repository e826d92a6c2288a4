#pragma once

#include <string>
#include <vector>

#include "nodes/base/result.h"
#include "scenarios/run/run_result.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/spec/run_file.h"

namespace plumbline::scenarios {

// What a run leaves in files; the contract is reports/FORMAT.md.

// A failed assertion beside the verdict of its run. It may have a run directory of its own.
struct FurtherFailure {
  Violation failure;
  std::string run = {};
  std::string replay = {};
};

// One line of results.jsonl. `run` is the run directory relative to the output directory, empty
// when none was kept.
struct ResultLine {
  const RunRequest& request;
  const RunResult& result;
  std::string plant;
  std::string run;
  std::string replay;
  std::vector<FurtherFailure> further = {};
};
std::string to_json(const ResultLine& line);
// Only the members that say which run it is.
std::string line_head(const RunRequest& request, const std::string& plant);
// The line of a run whose process did not live to judge it.
std::string crash_line(const RunRequest& request, RunVerdict verdict, const std::string& sentence,
                       const std::string& plant, const std::string& run, const std::string& replay);

// The first line of a crash, without the values, the node and the time of this run.
std::string place_of_crash(const std::string& sentence);

// run.json of a request, without the outcome.
RunFile run_file(const RunRequest& request, const std::string& plant);

// "default-0x5f3c9a"; of a future: "default-0x5f3c9a-1d2c3b4a5968"
std::string run_name(const RunRequest& request);

// Writes run.json, history.jsonl, verdict.json and trace.bin into `directory`, which is made.
// Errors: kIo.
Status write_run_directory(const std::string& directory, const RunFile& file,
                           const RunResult& result, const sim::TraceRecorder* trace);
// The same, with the trace and the further files of a simulated cluster.
Status write_run_directory(const std::string& directory, const RunFile& file,
                           const RunResult& result, const SimCluster& cluster);
// Writes the further files, and the disk of each node as it is now, as nodes/n1 for example.
Status write_node_files(const std::string& directory, const SimCluster& cluster);

// The file with what the programs have read: in each line a hash, a tab and a name.
inline constexpr const char* kInputsFile = "inputs.tsv";

// The program and the state of the sources that it was built from.
std::string build_id();
// The same, with the files and the runtime of the scenario's program, if it has one.
std::string build_id_for(const Scenario& scenario);

}  // namespace plumbline::scenarios
