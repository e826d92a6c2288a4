#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/linux/debug/frames/frames.h"
#include "sim/linux/protocol/core_notes.h"
#include "sim/linux/protocol/preemption/preemption.h"

// The lines of the lockstep protocol, as the supervisor of a Maelstrom node reads and writes them.
//
// The simulator writes one line, and waits. The answer has the program's messages, records and core
// files, each on a line of its own. It ends with done_line(), or with stopped_line(), after which
// the supervisor exits. The first line also starts the program.
namespace plumbline::supervisor {

// Begins each line that the supervisor adds to the log.
inline constexpr std::string_view kNotePrefix = "plumbline: ";
// Ends the note on a change of a file that the supervisor has refused.
inline constexpr const char* kFileAdvice =
    "files are read-only, so log to stderr and store data with the service `disk`";
inline constexpr const char* kNetworkAdvice =
    "a node has no network, so send messages as lines on stdout";

// One line from the simulator.
struct Step {
  enum class Request : std::uint8_t {
    kRun,         // Runs the threads. The answer is done_line() or stopped_line().
    kWriteCores,  // Writes core files, and runs no thread. The answer ends with done_line().
    kTakeStacks,  // Ends the program. The answer is stopped_line(), with the stacks.
  };
  Request request = Request::kRun;

  // -- For kRun.
  std::int64_t now_ns = 0;
  std::int64_t wall_ns = 0;
  std::optional<std::uint64_t> seed;
  std::string message;  // the plain Maelstrom line with its newline; empty if there is no body
  std::optional<sim::PreemptionOrder> preemption = {};  // if it has changed

  // -- Only those of the first line count. They configure the program.
  std::string dest;         // the name of the node, as JSON
  std::uint64_t start = 0;  // the number of this start of the node
  std::uint64_t boot = 0;   // the first start since the last loss of power
  bool is_timed = false;    // work takes time
  bool is_straced = false;  // each answer has the system calls of its step
  CoreOrder cores = {};
};

// Thrown to end the program.
struct Stopped {
  std::string kind;
  std::string text;
  frames::Stacks stacks = {};  // of a crash, or of each thread in a hang
};

Stopped cannot_trace(const std::string& reason);
Stopped killed_from_outside(int signal);
inline Stopped refused(const std::string& what, const std::string& advice) {
  return {"refused", "the program called " + what + ", which is not simulated; " + advice};
}

// The message keeps the bytes of its members, so that no number is rounded and no key moves.
// REQUIRES: `line` is a JSON object.
Step parse_step(std::string_view line);
// `inputs` are the paths that the program has used since the last line, and `calls` the lines of
// sim/linux/debug/strace.h.
std::string done_line(std::optional<std::int64_t> wake_ns, std::string_view unfinished,
                      const std::vector<std::string>& inputs = {}, std::string_view calls = {},
                      const std::vector<sim::Preemption>& preemptions = {});
std::string stopped_line(const Stopped& stopped, const std::vector<std::string>& inputs = {},
                         std::string_view calls = {},
                         const std::vector<sim::Preemption>& preemptions = {});

// The value of the member `cores` of a first line.
std::string encode_core_order(const CoreOrder& order);
// Each has a line of its own, before that of done_line() or stopped_line().
std::string core_lines(const std::vector<CoreFile>& cores);
std::optional<CoreFile> parse_core_line(std::string_view line);
// So has each record of the program.
std::string record_line(std::string_view record);
std::optional<std::string> parse_record_line(std::string_view line);

// Unlike stdio, these two continue after a signal. `buffer` keeps what follows the line on stdin.
std::optional<Step> read_step(std::string& buffer);
void write_all(int descriptor, std::string_view bytes);

}  // namespace plumbline::supervisor
