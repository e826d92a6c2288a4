#include "real/plumbd/descriptors.h"

#include <sys/resource.h>

#include <algorithm>

#include "real/asio/machine_cores.h"
#include "real/asio/machine_memory.h"

namespace plumbline::process {
namespace {

// For the log, snapshots, tables and connections to peers.
constexpr std::uint64_t kOwnDescriptors = 256;
// Of these, tables never get the first ones.
constexpr std::uint64_t kDescriptorsWithoutTables = 32;
// Of the rest, half is for tables. A node has two engines while it loads a state, or with a cache.
constexpr std::uint64_t kDescriptorsPerTable = 4;

std::uint64_t take_all_descriptors() {
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  ::getrlimit(RLIMIT_NOFILE, &files);
  return files.rlim_cur;
}

}  // namespace

std::uint64_t descriptors_for_tables(std::uint64_t clients_max) {
  const std::uint64_t own =
      take_all_descriptors() - std::min(clients_max, descriptors_for_clients());
  return (own - std::min(own, kDescriptorsWithoutTables)) / kDescriptorsPerTable;
}

std::uint64_t descriptors_for_clients() {
  const std::uint64_t all = take_all_descriptors();
  // The spare connections for probes come from the node's own share.
  const std::uint64_t own_min = std::min(kDescriptorsWithoutTables, all * 3 / 4);
  return std::max<std::uint64_t>(all - std::clamp(all / 2, own_min, kOwnDescriptors), 1);
}

// A container may have a million descriptors, and memory for far fewer connections.
std::uint64_t default_clients_max(std::optional<std::uint64_t> memory_mib) {
  constexpr std::uint64_t kConnectionBytes = 32 << 10;
  constexpr std::uint64_t kUsualClients = 10'000;
  const std::uint64_t budget = memory_mib ? *memory_mib << 20 : real::default_memory_budget();
  std::uint64_t most = take_all_descriptors() / 8 * 7;  // the rest is mainly for tables
  if (budget != 0) most = std::min(most, budget / kConnectionBytes);
  return std::min(std::max(most, kUsualClients), descriptors_for_clients());
}

// The other half of the cores is for the loop and the engine. Three or four threads can keep the
// loop busy with short requests; more help with TLS and with many watchers.
std::size_t default_connection_threads() {
  constexpr std::uint64_t kThreadsMax = 8;
  // Each thread takes three of the node's own descriptors, which are few under a low limit.
  constexpr std::uint64_t kDescriptorsForThread = 128;
  return std::min({std::uint64_t{real::usable_cores() / 2}, kThreadsMax,
                   take_all_descriptors() / kDescriptorsForThread});
}

}  // namespace plumbline::process
