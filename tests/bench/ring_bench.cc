// Three nodes of a hash ring beside three of `plumbd replica` and three of Redis Cluster (a primary
// with all slots and two replicas; appendfsync always, WAIT 1), all with syncs and 256 bytes:
//
//   ring_bench [SECONDS [MIB]]   of each load (default 5); of the refilled node (default 1024)
//
// Nothing is judged here.
#include <fcntl.h>
#include <signal.h>

#include <array>
#include <functional>
#include <map>
#include <random>

#include "network/http1/client.h"
#include "nodes/base/base64.h"
#include "nodes/client/kv_client.h"
#include "tests/bench/controller_load.h"
#include "tests/bench/load.h"
#include "tests/bench/measure.h"
#include "tests/bench/store_servers.h"

namespace plumbline::bench {
namespace {

constexpr std::uint64_t kRingKeys = 2000;
constexpr std::size_t kRingValueBytes = 256;
constexpr std::size_t kRefillValueBytes = 64 << 10;
constexpr Duration kRingPatience = seconds(60);

// One client. It writes its value or reads it, and returns whether that has succeeded.
using Ask = std::function<bool(Yield&, const std::string& key, bool writes)>;
using MakeAsk = std::function<Ask(std::size_t number)>;

// They do not compress.
Bytes random_bytes(std::size_t size) {
  std::mt19937 random(size);
  Bytes bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

MakeAsk ring_clients(World& world, const std::vector<Address>& servers, std::size_t bytes) {
  return [&world, servers, value = encode_base64(random_bytes(bytes))](std::size_t number) -> Ask {
    const auto client = std::make_shared<http1::Client>(world, servers[number % servers.size()]);
    return [&world, client, value](Yield& yield, const std::string& key, bool writes) {
      http1::Request request{.method = writes ? "POST" : "GET",
                             .path = writes ? "/kv" : "/kv/" + key};
      if (writes) request.body = R"({"key":")" + key + R"(","value":")" + value + "\"}";
      return client->call(yield, request, world.clock.now() + kRingPatience).status == 200;
    };
  };
}

MakeAsk replica_clients(World& world, const std::vector<Address>& servers) {
  client::Options options;
  for (const Address& server : servers)
    options.servers.push_back({NodeId(options.servers.size() + 1), server});
  return [&world, options, value = random_bytes(kRingValueBytes)](std::size_t) -> Ask {
    const auto client = std::make_shared<client::KvClient>(world, options);
    return [&world, client, value](Yield& yield, const std::string& key, bool writes) {
      const Instant end = world.clock.now() + kRingPatience;
      return (writes ? client->put(yield, key, value, end) : client->get(yield, key, end)).fate ==
             client::Fate::kOk;
    };
  };
}

MakeAsk redis_clients(World& world, const Address& server) {
  return [&world, server, value = random_bytes(kRingValueBytes)](std::size_t) -> Ask {
    const auto stream = std::make_shared<std::unique_ptr<Stream>>();
    return [&world, server, stream, value](Yield& yield, const std::string& key, bool writes) {
      if (!*stream) *stream = std::move(*world.streams.connect(yield, server));
      const Bytes request =
          writes ? encode_redis({"SET", key, value}) + encode_redis({"WAIT", "1", "0"})
                 : encode_redis({"GET", key});
      if (!(*stream)->write(yield, request)) return false;
      std::array<char, 1024> chunk;
      Bytes answer;
      while (std::count(answer.begin(), answer.end(), '\n') < 2 ||
             (!writes && answer.size() < value.size() + 8)) {
        const auto size = (*stream)->read(yield, chunk);
        if (!size || *size == 0) return false;
        answer.append(chunk.data(), *size);
      }
      return answer[0] != '-';
    };
  };
}

class RingBench {
 public:
  explicit RingBench(double seconds) : seconds_(seconds) {}

  void compare() {
    std::printf("%-8s %-6s %8s %10s %8s %14s\n", "store", "", "clients", "per second", "p99 ms",
                "processor us");
    const auto replica = measure_store("replica", Product::kMap);
    const auto redis = measure_store("redis", Product::kRedisCluster);
    const auto ring = measure_store("ring", Product::kRing);
    for (const std::size_t i : {0, 1}) {
      std::printf("%s at 100 clients: %.2f of the replica's (goal: 0.5), %.2f of Redis's\n",
                  i == 0 ? "writes" : "reads", ring[i] / replica[i], ring[i] / redis[i]);
    }
  }

  void refill(std::uint64_t mebibytes) {
    const Scratch scratch;
    StoreServers servers(Product::kRing, scratch.path(), 3);
    servers.start();
    fill(ring_clients(world(), servers.addresses(), kRefillValueBytes),
         (mebibytes << 20) / kRefillValueBytes);
    servers.signal(2, SIGKILL);
    const double copied = copy_seconds(scratch.path(), mebibytes);
    servers.start_empty(2);
    const auto begun = Steady::now();
    await_whole(servers.addresses()[2]);
    const double filled = seconds_since(begun);
    std::printf(
        "refill of %lu MiB in values of 64 KiB: %.2f s, %.1f times the %.2f s of a copy (goal: "
        "3)\n",
        mebibytes, filled, filled / copied, copied);
  }

 private:
  World& world() { return clients_.world(); }

  void insist(Yield& yield, const std::function<bool()>& call) {
    if (!clients_.retry(yield, call, 900)) give_up("a server is not ready after 15 minutes");
  }

  void fill(const MakeAsk& make, std::uint64_t keys) {
    Load(clients_, 16, keys, [&](std::size_t client) {
      return [keys, ask = make(client)](Yield& yield, std::uint64_t i) {
        return ask(yield, std::to_string(keys - 1 - i), true);
      };
    }).finish();
  }

  void await_whole(const Address& server) {
    clients_.run("the refill", [&](Yield& yield) {
      http1::Client client(world(), server);
      insist(yield, [&] {
        const auto reply =
            client.call(yield, {"GET", "/status"}, world().clock.now() + kRingPatience);
        return reply.body.find(R"("disk":"ok")") != Bytes::npos;
      });
    });
  }

  // Prints a row; returns operations per second and the 99th percentile.
  std::pair<double, double> load(const char* name, const StoreServers& servers, const MakeAsk& make,
                                 std::size_t clients, bool writes) {
    const double used = servers.processor_seconds();
    const auto begun = Steady::now();
    Load running(clients_, clients, Load::kEndless, [&](std::size_t client) {
      return [this, writes, ask = make(client)](Yield& yield, std::uint64_t) {
        return ask(yield, std::to_string(random_() % kRingKeys), writes);
      };
    });
    clients_.pass(seconds_);
    running.stop();
    const double took = seconds_since(begun);
    const std::vector<double> times = running.take();
    const auto count = static_cast<double>(times.size());
    const double rate = count / took;
    std::printf("%-8s %-6s %8zu %10.0f %8.2f %14.1f\n", name, writes ? "write" : "read", clients,
                rate, at_part(times, 0.99), 1e6 * (servers.processor_seconds() - used) / count);
    return {rate, at_part(times, 0.99)};
  }

  // Returns the writes and the reads per second at 100 clients.
  std::array<double, 2> measure_store(const char* name, Product product) {
    const Scratch scratch;
    StoreServers servers(product, scratch.path(), 3);
    servers.start();
    const std::vector<Address> all = servers.addresses();
    if (product == Product::kRedisCluster) form_redis_cluster(servers);
    const MakeAsk make = product == Product::kRing  ? ring_clients(world(), all, kRingValueBytes)
                         : product == Product::kMap ? replica_clients(world(), all)
                                                    : redis_clients(world(), all[0]);
    fill(make, kRingKeys);
    std::array<double, 2> rates = {};
    for (const std::size_t clients : {1, 16, 100}) {
      for (const std::size_t i : {0, 1})
        rates[i] = load(name, servers, make, clients, i == 0).first;
    }
    if (product != Product::kRing) return rates;
    const MakeAsk at_two = ring_clients(world(), {all[0], all[1]}, kRingValueBytes);
    const double before = load("before", servers, at_two, 100, true).second;
    servers.signal(2, SIGSTOP);
    const double paused = load("paused", servers, at_two, 100, true).second;
    std::printf("p99 with one node paused: %.2f times that before (goal: 3)\n", paused / before);
    return rates;
  }

  void form_redis_cluster(const StoreServers& servers) {
    const std::vector<Address> all = servers.addresses();
    clients_.run("forming the cluster", [&](Yield& yield) {
      const auto await = [&](std::size_t node, const std::vector<Bytes>& words,
                             const char* expected) {
        Connections connection(all[node], 1, redis_protocol().answer_size);
        Bytes answer;
        insist(yield, [&] {
          connection.send(0, encode_redis(words));
          connection.receive(1, [&](std::size_t, BytesView message) { answer = message; });
          return answer.find(expected) != Bytes::npos;
        });
        return answer;
      };
      await(0, {"CLUSTER", "ADDSLOTSRANGE", "0", "16383"}, "+OK");
      const Bytes id = await(0, {"CLUSTER", "MYID"}, "$40").substr(5, 40);
      for (const std::size_t node : {1, 2}) {
        await(node,
              {"CLUSTER", "MEET", all[0].host, std::to_string(all[0].port),
               std::to_string(servers.peers_address(0).port)},
              "+OK");
        await(node, {"CLUSTER", "REPLICATE", id}, "+OK");
        await(node, {"INFO", "replication"}, "master_link_status:up");
      }
      await(0, {"CLUSTER", "INFO"}, "cluster_state:ok");
    });
  }

  // Reads a file, writes another, and syncs it.
  static double copy_seconds(const std::string& folder, std::uint64_t mebibytes) {
    const real::Descriptor from(::open((folder + "/from").c_str(), O_CREAT | O_RDWR, 0600), "from");
    const real::Descriptor to(::open((folder + "/to").c_str(), O_CREAT | O_RDWR, 0600), "to");
    Bytes block = random_bytes(1 << 20);
    Steady::time_point begun;
    for (const real::Descriptor* file : {&from, &to}) {
      begun = Steady::now();
      for (std::uint64_t i = 0; i < mebibytes; ++i) {
        const bool read = file == &from || real::read_at(from, i << 20, block).ok();
        if (!read || !real::write_at(*file, i << 20, block)) give_up("cannot copy in " + folder);
      }
      if (!real::sync_data(*file)) give_up("cannot sync in " + folder);
    }
    return seconds_since(begun);
  }

  const double seconds_;
  std::mt19937 random_;
  StoreClients clients_;
};

}  // namespace
}  // namespace plumbline::bench

int main(int argc, char** argv) {
  const double seconds = argc > 1 ? std::atof(argv[1]) : 5;
  const int mebibytes = argc > 2 ? std::atoi(argv[2]) : 1024;
  if (seconds <= 0 || mebibytes <= 0)
    plumbline::bench::give_up("usage: ring_bench [SECONDS [MIB]]");
  plumbline::bench::RingBench bench(seconds);
  bench.compare();
  bench.refill(mebibytes);
}
