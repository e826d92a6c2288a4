#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/bench/etcd_calls.h"
#include "tests/bench/load.h"
#include "tests/bench/store_servers.h"

namespace plumbline::bench {

inline constexpr std::uint64_t kPageKeys = 1000;
inline constexpr std::uint32_t kWritingClients = 16;

// Operations on random keys among the first `keys`.
EtcdOperation random_puts(std::uint64_t keys);
EtcdOperation random_gets(std::uint64_t keys);
// Transactions with a put in the branch that is not taken. They pass the log, and store nothing.
EtcdOperation untaken_puts(std::uint64_t keys);
// Reads a key, and writes it if it is unchanged; otherwise repeats that with the new revision.
EtcdOperation random_swaps(std::uint64_t keys);

// A store of etcd's API, as its clients and its operator see it.
class MeasuredStore {
 public:
  struct Work {
    double per_second = 0;
    double processor_us = 0;    // of all nodes, for each operation
    double slow_ms = 0;         // 99 % of the operations take no longer
    double loop_us = 0;         // the part of `processor_us` on the main threads
    double connections_us = 0;  // the part on the connection threads
  };
  struct Events {
    double per_second = 0;
    double median_ms = 0;  // from sending a single put
    double slow_ms = 0;
  };
  struct Compaction {
    double seconds = 0;
    double slow_ms_before = 0;  // of puts
    double slow_ms = 0;
  };

  MeasuredStore(StoreClients& clients, Product product, const std::string& directory,
                std::uint32_t nodes, bool tls);

  // The clients first run for `warm_seconds`.
  Work measure(std::uint32_t clients, const EtcdOperation& operation, double seconds,
               double warm_seconds = 0);
  // Runs a KubernetesMix. The time ends when the watchers have all events.
  Work serve_kubernetes(std::uint32_t clients, std::uint64_t objects, double seconds,
                        double warm_seconds = 0);
  // Puts each key once, 100 in a transaction. REQUIRES: 100 divides `keys`.
  Work fill(std::uint64_t keys);
  // Milliseconds for the keys from this one on.
  double read_page(std::uint64_t from);
  // All watchers watch one key, each on a connection of its own.
  Events watch(std::uint32_t watchers, std::uint64_t puts);
  // Removes all old revisions while clients write. Measures for at least `seconds`.
  Compaction compact(std::uint64_t keys, double seconds);
  // Seconds until it answers a linearizable read.
  double restart();
  // The verdicts of `etcdctl check perf`, which takes a minute.
  std::vector<std::string> check_perf(const std::string& load);

  const StoreServers& servers() const { return servers_; }
  const std::string& version() const { return version_; }

 private:
  // Client i has a connection of its own to server i modulo the number of servers.
  Load start_load(std::uint32_t clients, std::uint64_t operations, const EtcdOperation& operation);
  template <class Run>
  Work measure(Load& load, const Run& run);
  void find_leader();

  StoreClients& clients_;
  const std::string directory_;
  StoreServers servers_;
  std::vector<Address> addresses_;
  std::string version_;
  std::uint64_t operations_ = 0;  // of all calls of measure(), so that each has other keys
};

// What the servers do during `run`, which returns the milliseconds of each operation.
MeasuredStore::Work work_of(const StoreServers& servers,
                            const std::function<std::vector<double>()>& run);
MeasuredStore::Work medians_of(std::vector<MeasuredStore::Work> rounds);

}  // namespace plumbline::bench
