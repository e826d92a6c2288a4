#pragma once

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/linux/debug/frames/frames.h"

struct Dwfl;

namespace plumbline::symbols {

struct Place {
  // The name of the file without its folder. Empty for code that the program has generated.
  std::string module;
  // The address as the module's file has it, which addr2line takes. Without a module, the address.
  std::uint64_t offset = 0;
  // Empty if no symbol covers it. Unlike the others, it depends on the installed debug symbols.
  std::string function = {};

  // Without the function: "libc.so.6+0x88e4c".
  std::string text() const;
};

// Of x86-64, by their numbers in DWARF. The last one is the instruction pointer.
using Registers = std::array<std::uint64_t, 17>;

// Where a function on a stack goes on.
struct Resumption {
  std::uint64_t address = 0;
  bool follows_call = false;  // otherwise the thread has stopped here, or has got a signal
};

// Names places in the code of other processes, and unwinds their stacks. It keeps the symbols that
// it has read for as long as the processes in question map the same files.
//
// REQUIRES of all functions: the thread is stopped, and this process may trace it.
class Symbols {
 public:
  Symbols() = default;
  Symbols(const Symbols&) = delete;
  ~Symbols();

  Place place_of(pid_t thread, std::uint64_t address);
  // Of the first global symbol whose name has this beginning, or 0.
  std::uint64_t address_of(pid_t thread, std::string_view beginning);
  // Of the next instruction. In a library's function, or in one without a name, `function` also has
  // the nearest own one on the stack: "memcpy, a callee of append".
  Place place_with_caller(pid_t thread, const Registers& registers);
  // The innermost function is first. The list ends where the stack cannot be read.
  std::vector<Resumption> unwind(pid_t thread, const Registers& registers);
  // With a frame for each inlined function. REQUIRES: the last call of unwind() has returned them.
  std::vector<frames::Frame> frames_of(const std::vector<Resumption>& stack);

 private:
  friend struct Unwinding;

  void read_modules(pid_t thread);
  Place place_of(std::uint64_t address) const;
  std::vector<frames::Frame> frames_at(const Resumption& resumption) const;

  Dwfl* session_ = nullptr;
  // For the callbacks of the library, during unwind().
  pid_t thread_ = 0;
  Registers registers_{};
  // By the path of a module, and the offset there.
  mutable std::map<std::pair<std::string, std::uint64_t>, std::string> known_functions_;
  std::map<std::pair<std::string, std::uint64_t>, std::vector<frames::Frame>> known_frames_;
};

}  // namespace plumbline::symbols
