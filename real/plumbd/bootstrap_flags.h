#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "nodes/base/result.h"

namespace CLI {
class App;
}

// `plumbd init`, and the flags that keep a start from creating a cluster. All stores have them.
namespace plumbline::process {

struct BootstrapFlags {
  // An empty node only joins or waits.
  bool waits() const { return no_bootstrap || expected != 0; }

  bool no_bootstrap = false;
  std::uint64_t expected = 0;
  bool is_init = false;  // the command creates a cluster, and starts no node
};

void add_flags(CLI::App& command, BootstrapFlags& flags);

// Only for its help. A command line with it goes through without_init().
void add_init_command(CLI::App& app);
// Turns `plumbd init COMMAND FLAGS` into the words that set BootstrapFlags::is_init for COMMAND.
std::vector<std::string> without_init(std::vector<std::string> words);

// `lists_others`: without BootstrapFlags::waits(), the other nodes of the command start as first
// members. Errors: kInvalid, with a line for the operator.
Status check_bootstrap(const BootstrapFlags& flags, bool restores, bool lists_others);

// Prints the identity alone on standard output, for scripts.
void announce_cluster(std::uint64_t identity, const std::string& directory);

}  // namespace plumbline::process
