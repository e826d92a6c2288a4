#pragma once

#include <sys/types.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/spec/scenario.h"
#include "scenarios/subjects/maelstrom/protocol.h"
#include "sim/linux/protocol/core_notes.h"
#include "sim/linux/records/record_folder.h"

namespace plumbline::programs {

// With this first argument, main() must pass the others to supervisor::supervise().
inline constexpr std::string_view kSuperviseCommand = "supervise-node";

// Whether the first line asks the supervisor to let work take time.
inline bool is_timed(const scenarios::ProgramSpec& program) {
  return program.work_takes_time && !program.lockstep;
}

// What a program did in answer to one line.
struct Step {
  std::vector<Message> messages;
  std::string log;  // the end of its stderr
  Done done;
  std::optional<Stopped> stopped;
  std::vector<supervisor::CoreFile> cores = {};
  std::vector<std::string> records = {};  // such as assertions

  const std::vector<std::string>& inputs() const { return stopped ? stopped->inputs : done.inputs; }
  const std::string& calls() const { return stopped ? stopped->calls : done.calls; }
  const std::vector<sim::Preemption>& preemptions() const {
    return stopped ? stopped->preemptions : done.preemptions;
  }
};

// A process that speaks lockstep: the program itself, or its supervisor. It ends with this object,
// and with this process. Simulated code may use it.
class Child {
 public:
  explicit Child(const scenarios::ProgramSpec& program);
  ~Child();
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  // Blocks until the step has ended. REQUIRES: no earlier step has stopped.
  Step step(std::string_view line);
  // Call it if the first line orders core files.
  void take_cores() { takes_cores_ = true; }
  // Of all threads, if the program is supervised. It ends the program.
  frames::Stacks take_stacks();
  pid_t id() const { return id_; }

 private:
  void transfer(std::string_view& unsent, Step& step);
  bool take_lines(Step& step);
  void mask_step(Step& step);
  std::optional<Stopped> find_exit() const;

  bool is_supervised_;
  bool takes_cores_ = false;
  bool is_between_steps_ = false;
  pid_t id_ = -1;
  std::optional<Stopped> failed_start_;
  // Pipes. The reading end of the input stays open here, so that no write raises SIGPIPE.
  int input_[2] = {-1, -1};
  int output_[2] = {-1, -1};
  int log_[2] = {-1, -1};
  std::string unread_;
  std::unique_ptr<records::RecordFolder> records_;  // null if the supervisor takes them
  std::string unfinished_log_;                      // only of a program with secrets
};

}  // namespace plumbline::programs
