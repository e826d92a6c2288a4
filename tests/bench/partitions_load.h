#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "nodes/partition/client/client.h"
#include "tests/bench/store_load.h"
#include "tests/bench/store_servers.h"

namespace plumbline::bench {

inline constexpr std::uint64_t kKeys = 1'000'000;
inline constexpr std::size_t kConnections = 10;

// In the order of their numbers. REQUIRES: number < kKeys.
Bytes key_of(std::uint64_t number);
// It cannot be compressed.
Bytes random_value(std::uint64_t seed, std::size_t bytes);

// Clients that share the calls with the numbers from 0 on. A call that returns false is counted and
// repeated. After a minute without success, the program ends.
class Callers {
 public:
  using Call = std::function<bool(Yield&, std::uint64_t number)>;

  Callers(StoreClients& clients, std::uint64_t count, std::uint64_t calls, Call call);
  // Waits only for the calls that have begun.
  ~Callers();

  // Waits for all calls. Returns the milliseconds since the constructor.
  double finish();
  // Milliseconds of each call that has ended since the last take(), in ascending order.
  std::vector<double> take();
  std::uint64_t failures() const { return failures_; }

 private:
  void make_call(Yield& yield, std::uint64_t number);

  StoreClients& clients_;
  const Call call_;
  const Steady::time_point begun_ = Steady::now();
  std::uint64_t running_;
  std::uint64_t calls_;
  std::uint64_t next_ = 0;
  std::uint64_t failures_ = 0;
  std::vector<double> latencies_;
};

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
  Callers::Call random_puts(std::size_t value_bytes);
  // Calls of ListPart at all nodes in turn. Those that are refused for their rate count too.
  Callers::Call control_flood();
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
