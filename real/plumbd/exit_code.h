#pragma once

#include "nodes/base/result.h"

namespace plumbline::process {

// How plumbd ends.
enum class Exit : int {
  kStopped = 0,  // asked to by a signal
  kHalted = 1,   // the node could not go on: a corrupt log, a failed sync
  kUsage = 2,    // wrong usage or configuration: a later start fails too
  kMachine = 3,  // the machine refused an address, a file or a lock: a later start may succeed
};

// Of a process that cannot start.
constexpr Exit exit_of(const Error& error) {
  return error.by_system || error.code == Errc::kExists ? Exit::kMachine : Exit::kUsage;
}

}  // namespace plumbline::process
