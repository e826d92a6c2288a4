#pragma once

#include <sys/types.h>

#include <set>
#include <string>

#include "sim/linux/descriptors/descriptor.h"

namespace plumbline::harness {

// Finds the files that a host writes although its loss of power cannot reach them: all that are
// neither on a host's disk nor in its shared memory. It watches only the host's own copies of the
// mounts, and so sees no other process of the machine.
class StrayWrites {
 public:
  // Call it again after each change of the host's mounts. `holder` is a process of the host.
  void watch(pid_t holder);
  // The paths that were written since the last call. If Linux cannot tell, a phrase that says so.
  std::set<std::string> take_written();
  // No event shows a write to a mapping, so each file counts that is mapped for writing.
  std::set<std::string> find_mapped() const;

 private:
  Descriptor events_;
  std::string root_;             // under which this process finds the files of the host
  std::set<dev_t> own_devices_;  // which a loss of power reaches
  std::set<std::string> unwatched_;
};

}  // namespace plumbline::harness
