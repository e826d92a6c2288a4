#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

namespace plumbline::supervisor {

// Runs an unchanged Maelstrom node deterministically, and speaks the lockstep protocol for it on
// stdin, stdout and stderr. A step that takes more CPU time than `hang_after` is a hang.
// Returns 0 at the end of stdin, and 1 after a `stopped` line. No child is left in either case.
// REQUIRES: the process has one thread and no children, and exits afterwards.
int supervise(const std::vector<std::string>& command,
              std::chrono::milliseconds hang_after = std::chrono::seconds(5));

// With this first argument, main() must call supervise_hosts().
inline constexpr std::string_view kSuperviseHostsCommand = "supervise-hosts";
// The same for all commands of all hosts, in a fork for each run. Its stdin is the socket of a
// keeper, and this descriptor the pipe with which all forks end; see sim/linux/park/keeper.h.
inline constexpr int kLifeline = 3;
int supervise_hosts();

}  // namespace plumbline::supervisor
