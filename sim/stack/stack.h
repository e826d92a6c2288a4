#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::sim {

struct Frame {
  std::string function;  // as short_name() returns it; empty if unknown
  std::string file;      // without debug information, the program or the shared library
  int line = 0;
  // It belongs to the C or C++ library, or only passes a call on.
  bool is_library = false;

  // "Server::answer at main.cc:40"
  std::string text() const;
};

// The frames at addresses within instructions of this program, with inlined calls. Both lists
// begin with the innermost frame. It allocates, so a signal handler must not call it. libdw needs
// more stack than a fiber has to spare.
std::vector<Frame> frames_at(std::span<const std::uintptr_t> addresses);

// A demangled name without return type, parameters, template arguments and unnamed namespaces.
std::string short_name(std::string_view name);

}  // namespace plumbline::sim
