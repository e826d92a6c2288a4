#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string_view>
#include <vector>

namespace plumbline::symbols {

// An instruction before which a switch of threads can make a difference. It has at least two bytes.
struct Site {
  enum class Kind : std::uint8_t {
    kSync,    // an atomic one, or a call for a lock, a channel or a condition variable
    kMemory,  // it uses other memory than the stack, or calls any other function
    kSpin,    // the runtime of Go loops there without a system call, and waits for another thread
  };
  std::uint64_t offset = 0;  // in the file
  Kind kind = Kind::kSync;
};

// Whether a file with this name is a library of a language, whose locks are taken to be right.
bool is_runtime_module(std::string_view name);

// Whether the program at this path only builds or starts tests. Its races are not the user's.
bool is_build_tool(std::string_view path);

// Without reading its tables.
bool is_program_in_go(std::string_view file);

// The functions of an ELF file, and the sites in them.
//
// It reads only what `strip` leaves: the unwind table, the dynamic symbols, and the table of Go.
// The decoder is our own, so that the version of no library can change a replay.
//
// Invariants
//  1. A function lies within a section of code.
//  2. A function has sites only if its bytes are valid instructions up to its very end. A
//     breakpoint in data would damage the program.
class Sites {
 public:
  struct Function {
    std::uint64_t address = 0;  // as the file has it
    std::uint64_t offset = 0;
    std::uint64_t size = 0;
    bool is_of_go = false;
  };

  // Any other file than one for x86-64 has no functions.
  explicit Sites(std::string_view file);

  // In the order of the file's tables. Most of the standard library of Go is left out.
  std::span<const Function> functions() const { return functions_; }
  std::uint64_t code_bytes() const { return code_bytes_; }
  // Two in each such loop, since a thread runs on from one breakpoint only to another.
  std::span<const Site> spins() const { return spins_; }
  // REQUIRES: `file` has the bytes that the constructor has got.
  std::vector<Site> find(std::string_view file, const Function& function) const;

 private:
  class Reader;

  std::vector<Function> functions_;
  std::uint64_t code_bytes_ = 0;
  std::vector<Site> spins_;
  // The addresses of functions that synchronize, of their stubs, and of the words that point to
  // them.
  std::set<std::uint64_t> sync_targets_;
};

}  // namespace plumbline::symbols
