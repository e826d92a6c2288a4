#pragma once

#include <cstddef>
#include <cstdint>
#include <set>

#include "nodes/base/ids.h"

namespace plumbline::scenarios {

// Has no effect: in a strict run, a fault on any node explains a failed request. It stays for
// programs that were written against earlier releases.
struct Needs {
  std::set<NodeId> each = {};   // such as a leader
  std::size_t dispensable = 0;  // how many of the other nodes may have a fault
  std::uint64_t epoch = 0;      // such as a term; while it changes, all nodes are needed

  friend bool operator==(const Needs&, const Needs&) = default;
};

}  // namespace plumbline::scenarios
