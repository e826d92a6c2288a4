#pragma once

#include <sys/types.h>

#include <set>
#include <string>

#include "nodes/base/time.h"

// What /proc shows of a process and its descendants.
namespace plumbline::programs {

struct TreeUse {
  Duration computed;
  bool is_asleep = true;  // none of them runs, or waits for a processor or a disk
};
TreeUse use_of_tree(pid_t root);

// The files of machine code that they have loaded, and those that their command lines name.
std::set<std::string> files_of_tree(pid_t root, bool with_root);

}  // namespace plumbline::programs
