// Offers three nodes of each store three times the requests that they can serve:
//
//   overload_bench [SECONDS [NAME...]]   of the overload (default 30); a load such as mvcc-scans
//
// Each client waits a second for its answer, and begins its next attempt after that second. The
// nodes share one core and the clients have the others, so that the clients can outrun the nodes.
// Exits with status 1 if a store misses a goal.
#include <sched.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "network/http1/client.h"
#include "nodes/base/base64.h"
#include "nodes/base/hash.h"
#include "nodes/client/kv_client.h"
#include "tests/bench/etcd_calls.h"
#include "tests/bench/partitions_load.h"

namespace plumbline::bench {
namespace {

constexpr Duration kTimeout = seconds(1);
constexpr std::uint64_t kScannedKeys = 10'000;
constexpr std::uint64_t kWrittenKeys = 500;
constexpr std::size_t kWrittenBytes = 16 << 10;
constexpr std::size_t kClientsAtPeak = 32;

// One client. With an empty value, it scans from the key on. Returns whether it has succeeded.
using Ask = std::function<bool(Yield&, const Bytes& key, const Bytes& value, Instant end)>;

struct Cluster {
  Cluster(World& clients, Product product) : world(clients), servers(product, scratch.path(), 3) {
    for (std::size_t i = 0; i < 12; ++i) {
      grpc.emplace_back(world, address(i));
      partitions.emplace_back(
          world, partition::Client::Options{.servers = servers.addresses(), .attempt = kTimeout});
    }
  }
  Address address(std::size_t client) const { return servers.addresses()[client % 3]; }

  World& world;
  const Scratch scratch;
  StoreServers servers;
  std::deque<http2::Client> grpc;
  std::deque<partition::Client> partitions;
};

Ask map_client(Cluster& cluster, std::size_t /*number*/) {
  client::Options options{.attempt_timeout = kTimeout};
  for (const Address& server : cluster.servers.addresses())
    options.servers.push_back({NodeId(options.servers.size() + 1), server});
  return [client = std::make_shared<client::KvClient>(cluster.world, options)](
             Yield& yield, const Bytes& key, const Bytes& value, Instant end) {
    return client->put(yield, key, value, end).fate == client::Fate::kOk;
  };
}

Ask mvcc_client(Cluster& cluster, std::size_t number) {
  return [&client = cluster.grpc[number % cluster.grpc.size()]](Yield& yield, const Bytes& key,
                                                                const Bytes& value, Instant end) {
    etcdserverpb::PutRequest put;
    put.set_key(key);
    put.set_value(value);
    if (!value.empty()) return client.call(yield, kPut, put.SerializeAsString(), {end}).status.ok();
    etcdserverpb::RangeRequest range;
    range.set_key(key);
    range.set_range_end("z");
    range.set_limit(1);
    range.set_sort_target(etcdserverpb::RangeRequest::VALUE);
    range.set_sort_order(etcdserverpb::RangeRequest::DESCEND);
    return client.call(yield, kRange, range.SerializeAsString(), {end}).status.ok();
  };
}

Ask partition_client(Cluster& cluster, std::size_t number) {
  return [&client = cluster.partitions[number % cluster.partitions.size()]](
             Yield& yield, const Bytes& key, const Bytes& value, Instant end) {
    mkv::ScanRequest scan;
    scan.set_start(key);
    scan.set_max_count(1000);
    mkv::UpsertRequest upsert;
    upsert.add_items()->set_key(key);
    upsert.mutable_items(0)->set_value(value);
    const partition::Outcome outcome =
        value.empty() ? client.scan(yield, scan, end) : client.upsert(yield, upsert, end);
    return outcome.fate == partition::Outcome::Fate::kAnswered &&
           outcome.response.status() == mkv::SUCCESS;
  };
}

http1::Request controller_request(const Bytes& key, const Bytes& value) {
  if (value.empty()) return {"GET", "/v1/kv/bench", "limit=1000&after=" + key};
  return {"PUT", "/v1/kv/bench/" + key, "", {}, R"({"value":")" + value + "\"}"};
}

http1::Request ring_request(const Bytes& key, const Bytes& value) {
  if (value.empty()) return {"POST", "/plumbctl/v1/list", "", {}, "{}"};
  return {"POST", "/kv", "", {}, R"({"key":")" + key + R"(","value":")" + value + "\"}"};
}

template <auto request_of>
Ask http_client(Cluster& cluster, std::size_t number) {
  return [client = std::make_shared<http1::Client>(cluster.world, cluster.address(number))](
             Yield& yield, const Bytes& key, const Bytes& value, Instant end) {
    return client->call(yield, request_of(key, value), end).status / 100 == 2;
  };
}

struct Case {
  std::string_view name;
  Product product;
  Ask (*connect)(Cluster&, std::size_t number);
};
constexpr Case kCases[] = {
    {"map-writes", Product::kMap, map_client},
    {"mvcc-writes", Product::kPlumbd, mvcc_client},
    {"mvcc-scans", Product::kPlumbd, mvcc_client},
    {"controller-writes", Product::kController, http_client<controller_request>},
    {"controller-scans", Product::kController, http_client<controller_request>},
    {"partition-writes", Product::kPartitions, partition_client},
    {"partition-scans", Product::kPartitions, partition_client},
    {"ring-writes", Product::kRing, http_client<ring_request>},
    {"ring-scans", Product::kRing, http_client<ring_request>}};

// Moves this thread to the other cores, if there are any.
void start_on_one_core(StoreServers& servers, cpu_set_t cores) {
  int first = 0;
  while (!CPU_ISSET(first, &cores)) ++first;
  cpu_set_t one{};
  CPU_SET(first, &one);
  ::sched_setaffinity(0, sizeof one, &one);
  servers.start();
  CPU_CLR(first, &cores);
  ::sched_setaffinity(0, sizeof cores, &cores);
}

class Trial {
 public:
  Trial(const Case& tried, const cpu_set_t& cores)
      : case_(tried), cluster_(clients_.world(), tried.product) {
    start_on_one_core(cluster_.servers, cores);
    const bool scans = tried.name.ends_with("scans");
    const Bytes filler = encode_base64(make_value(75));
    Load(clients_, kClientsAtPeak, scans ? kScannedKeys : kWrittenKeys, [&](std::size_t client) {
      return Load::Operation(
          [&, ask = case_.connect(cluster_, client)](Yield& yield, std::uint64_t i) {
            return ask(yield, key_of(i), filler, now() + kTimeout);
          });
    }).finish();
    while (values_.size() < kWrittenKeys)
      values_.push_back(encode_base64(make_value(scans ? 0 : kWrittenBytes / 4 * 3)));
  }

  // Prints a row, and returns whether it meets the goals.
  bool run(double seconds) {
    const std::vector<double> few = measure(3, 2);
    const double before = at_part(few, 0.5);
    const double peak = std::max(static_cast<double>(few.size()) / 2,
                                 static_cast<double>(measure(kClientsAtPeak, 4).size()) / 4);
    const std::uint64_t terms = sum_terms();
    const auto [offered, useful] = overload(static_cast<std::size_t>(3 * peak), seconds);
    const double after = at_part(measure(3, 1), 0.5);
    const bool has_elected = sum_terms() != terms;
    const bool is_met = useful > peak / 2 && !has_elected && after > 0 && after < 2 * before;
    std::printf("%-18s %8.0f %9.0f %8.0f %5.0f %% %9s %9.1f %8.1f  %s\n", case_.name.data(), peak,
                offered, useful, 100 * useful / peak, has_elected ? "yes" : "no", before, after,
                is_met ? "met" : "MISSED");
    std::fflush(stdout);
    return is_met;
  }

 private:
  Instant now() { return clients_.world().clock.now(); }

  Load::Operation connect(std::size_t client) {
    return [this, ask = case_.connect(cluster_, client)](Yield& yield, std::uint64_t i) {
      const Instant end = now() + kTimeout;
      return ask(yield, key_of(mix(i) % kWrittenKeys), values_[i % kWrittenKeys], end) &&
             now() <= end;
    };
  }

  // The latencies of clients that send one request after the other.
  std::vector<double> measure(std::size_t count, double seconds) {
    Load load(clients_, count, Load::kEndless, std::bind_front(&Trial::connect, this),
              Load::OnFailure::kSkip);
    clients_.pass(seconds);
    return load.take();
  }

  // Returns the attempts and the timely answers of a second, 5 s after the last attempt has begun.
  std::pair<double, double> overload(std::size_t count, double seconds) {
    const auto paced = [&](std::size_t client) -> Load::Operation {
      const Duration offset =
          kTimeout * static_cast<std::int64_t>(client) / static_cast<std::int64_t>(count);
      return [this, attempt = connect(client), next = now() + offset](Yield& yield,
                                                                      std::uint64_t i) mutable {
        clients_.world().tasks.sleep_until(yield, next);
        next = now() + kTimeout;
        return is_overloading_ && attempt(yield, i);
      };
    };
    is_overloading_ = true;
    Load load(clients_, count, Load::kEndless, paced, Load::OnFailure::kSkip);
    clients_.pass(1);  // the queues are still short
    load.take();
    const std::uint64_t failures = load.failures();
    clients_.pass(seconds);
    is_overloading_ = false;
    const auto useful = static_cast<double>(load.take().size());
    const auto failed = static_cast<double>(load.failures() - failures);
    clients_.pass(5);
    return {(useful + failed) / seconds, useful / seconds};
  }

  // Each election raises the result. A ring has none.
  std::uint64_t sum_terms() {
    std::uint64_t sum = 0;
    clients_.run("reading the metrics", [&](Yield& yield) {
      for (const Address& server : cluster_.servers.addresses()) {
        const http1::Reply reply =
            http1::ask(yield, clients_.world(), server, {"GET", "/metrics"}, now() + kCallMax);
        if (reply.status != 200) give_up(text_of(server) + " has no metrics: " + reply.problem);
        constexpr BytesView kName = "\nplumbline_raft_term ";
        if (const std::size_t at = reply.body.find(kName); at != Bytes::npos)
          sum += std::stoull(reply.body.substr(at + kName.size()));
      }
      if (case_.product != Product::kPartitions) return;
      for (const mkv::Partition& one : cluster_.partitions[0].list(yield, now() + kCallMax))
        sum += one.term();
    });
    return sum;
  }

  const Case& case_;
  StoreClients clients_;
  Cluster cluster_;
  std::vector<Bytes> values_;
  bool is_overloading_ = false;
};

}  // namespace
}  // namespace plumbline::bench

int main(int argc, char** argv) {
  using namespace plumbline::bench;
  const double seconds = argc > 1 ? std::atof(argv[1]) : 30;
  if (seconds <= 0) give_up("usage: overload_bench [SECONDS [NAME...]]");
  const std::vector<std::string_view> names(argv + std::min(argc, 2), argv + argc);
  for (const std::string_view name : names) {
    if (std::ranges::count(kCases, name, &Case::name) == 0)
      give_up("unknown load " + std::string(name) + "; name one such as mvcc-scans or ring-writes");
  }
  cpu_set_t cores{};
  ::sched_getaffinity(0, sizeof cores, &cores);
  std::printf(
      "goals: more than 50 %% of the peak; no election; 5 s later, less than twice the median "
      "latency\n%-18s %8s %9s %8s %7s %9s %9s %8s\n",
      "load", "peak/s", "offered/s", "useful/s", "of peak", "elections", "ms before", "ms after");
  bool are_met = true;
  for (const Case& one : kCases) {
    if (names.empty() || std::ranges::count(names, one.name) != 0)
      are_met = Trial(one, cores).run(seconds) && are_met;
  }
  return are_met ? 0 : 1;
}
