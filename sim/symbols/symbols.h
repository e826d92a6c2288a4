#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>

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

// Names places in the code of other processes. It keeps the symbols that it has read for as long as
// the processes in question map the same files.
class Symbols {
 public:
  Symbols() = default;
  Symbols(const Symbols&) = delete;
  ~Symbols();

  // REQUIRES: the thread is stopped, and this process may trace it.
  Place place_of(pid_t thread, std::uint64_t address);

 private:
  Dwfl* session_ = nullptr;
};

}  // namespace plumbline::symbols
