#pragma once

#include <deque>
#include <string>
#include <vector>

#include "nodes/partition/client/client.h"
#include "tests/bench/load.h"
#include "tests/bench/store_servers.h"

namespace plumbline::bench {

inline constexpr std::uint64_t kKeys = 1'000'000;
inline constexpr std::size_t kConnections = 10;

// In the order of their numbers. REQUIRES: number < kKeys.
Bytes key_of(std::uint64_t number);
// It cannot be compressed.
Bytes random_value(std::uint64_t seed, std::size_t bytes);

// Running processes of `plumbd partition`, whose partitions have equal shares of the keys.
class PartitionedStore {
 public:
  PartitionedStore(std::uint32_t nodes, std::uint64_t partitions);

  // The first partitions. The clients know their leaders afterwards.
  std::vector<mkv::Partition> wait_for_leaders();
  // `number` chooses the connection and the values.
  bool put(Yield& yield, std::uint64_t number, const std::vector<Bytes>& keys,
           std::size_t value_bytes);
  bool get(Yield& yield, std::uint64_t number, const Bytes& key);
  Load::Operation random_puts(std::size_t value_bytes);
  // Calls of ListPart at all nodes in turn. Those that are refused for their rate count too.
  Load::Operation control_flood();
  // Returns its milliseconds.
  double control(const std::string& method, const Bytes& request);

  const Scratch scratch;
  StoreServers servers;
  StoreClients clients;

 private:
  Instant in(Duration time) { return clients.world().clock.now() + time; }

  const std::uint64_t partitions_;
  std::deque<partition::Client> connections_;
};

}  // namespace plumbline::bench
