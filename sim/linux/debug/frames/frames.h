#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// The stacks of an unchanged program. They depend on the debug symbols of the machine, so no trace
// may hash them. All texts are the program's own, and may have any bytes.
namespace plumbline::frames {

struct Frame {
  std::string function;     // empty without a symbol
  std::string source = {};  // "server.c:42"; empty without debug information
  std::string place = {};   // "libc.so.6+0x88e4c"; empty if a runtime has printed the frame
  // It belongs to the library or the runtime of its language, which short texts leave out.
  bool is_of_runtime = false;

  // "append (server.c:42)", "append (server+0x11a9)" or "server+0x11a9"
  std::string text() const;
  bool operator==(const Frame&) const = default;
};

// How likely a thread is to be the cause of a hang, in ascending order.
enum class Blame : std::uint8_t {
  kNone,          // it waits for a child process
  kWaits,         // it sleeps, or waits for input
  kUnknown,       // its runtime does not print for what it waits
  kBlocked,       // it waits for another thread, without a timeout
  kLockedOrBusy,  // it waits for a lock, or computes
  kInCycle,       // it is one of the threads that wait for each other's locks
};

struct Stack {
  std::string thread;              // "thread \"worker\" (5000123)", "goroutine 7"
  std::string state = {};          // "waits for a child", "got SIGSEGV at address 0x0"
  std::vector<Frame> frames = {};  // the innermost one is first
  // Empty unless this has ended the process: "SIGSEGV", "panic", "KeyError".
  std::string cause = {};
  bool is_suspect = false;  // it waits for a lock, or computes
  std::string node = {};    // set by the simulator
  Blame blame = Blame::kWaits;
};

using Stacks = std::vector<Stack>;

// Whether a function of C, C++, Rust, Go or Java has the name of one of their libraries.
bool is_library_function(std::string_view name);

// The frames that are not the runtime's, or all if there is none.
std::vector<Frame> own_frames(const std::vector<Frame>& frames);
// "append (log.c:12) < handle (server.c:80) < main (server.c:99)"
std::string chain_text(const std::vector<Frame>& frames);

// Equal stacks of a node are printed once. Each line ends with a newline.
std::string full_text(const Stacks& stacks);
// The few stacks that tell most, with their first own frames.
std::string brief_text(const Stacks& stacks);

// Its function or else its place, without the path of a package of Go, and without what a shell
// would interpret.
std::string word_of(const Frame& frame);
// "SIGSEGV in wake,ack,update": the same for each crash at this place, also after other edits of
// the code. Without symbols, it has modules and offsets. REQUIRES: the stack has a cause.
std::string fingerprint_of(const Stack& stack);

}  // namespace plumbline::frames
