#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "scenarios/campaign/crashes/output_capture.h"
#include "scenarios/campaign/fork_pool.h"
#include "scenarios/run/sim_run.h"
#include "scenarios/system/systems.h"

namespace plumbline::scenarios {

// The files of a run, however its process ends.

using LastWords = std::function<std::string(SimRun&)>;

// A run in the process of a job. If the process dies, also in the constructor of a node, it calls
// `last_words` (see set_last_words()). A complete trace gets what the nodes print.
class GuardedRun {
 public:
  GuardedRun(RunRequest request, const LastWords& last_words);
  ~GuardedRun();
  GuardedRun(const GuardedRun&) = delete;
  GuardedRun& operator=(const GuardedRun&) = delete;

  SimRun& operator*() { return *run_; }
  SimRun* operator->() { return &*run_; }
  // Gives stdout and stderr back to the process.
  void end_capture() { capture_.reset(); }

 private:
  std::optional<SimRun> run_;
  std::optional<OutputCapture> capture_;
};

// A run, and where its files belong.
struct Recording {
  RunRequest request;
  RunFile file;
  std::string directory;

  // Last words that write the files as far as the run has come.
  std::string write_unfinished(SimRun& run) const;
  // In the parent of a job without an answer: adds the verdict to these files. If the job could not
  // write them, they come from a replay that stops before the death. Returns the line for
  // results.jsonl, without `run`.
  Result<std::string> add_death(const JobEnd& end) const;
};

// Longer runs keep only the end of their trace, unless the user asks for all of it.
constexpr std::uint64_t kCompleteTraceEventsMax = 500'000;

// A job that replays the run of a directory, which had so many events, and replaces trace.bin by
// the complete trace. The file stays as it is if the replay differs, or if the run is too long.
ForkPool::Job trace_completing_job(const Systems& systems, std::string directory,
                                   std::uint64_t events);
// Notes in the run's verdict.json that the time limit has ended that job. Returns the note.
std::string note_unfinished_trace(const std::string& directory);

}  // namespace plumbline::scenarios
