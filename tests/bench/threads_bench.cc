// How a node divides the work for a request between its event loop and its connection threads:
//
//   threads_bench          about seven minutes
//   threads_bench PART     only "mvcc", "tls", "three", "controller" or "ring"
//
// The MVCC store runs beside etcd, and the others beside Redis. Each also runs beside the plumbd
// that the variable FORMER_PLUMBD names. The servers take turns. Nothing is judged here.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <list>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/base64.h"
#include "nodes/base/hash.h"
#include "tests/bench/controller_load.h"
#include "tests/bench/measured_store.h"

namespace plumbline::bench {
namespace {

using Work = MeasuredStore::Work;

constexpr std::uint64_t kThreadsKeys = 100'000;
constexpr std::uint64_t kHttpKeys = 2'000;
constexpr std::uint64_t kObjects = 10'000;
constexpr int kRounds = 3;
constexpr double kRoundSeconds = 1.5;
constexpr double kWarmSeconds = 0.3;

// The first limit among the loop, the default number of connection threads, and all cores. It
// assumes that the times stay the same, and that clients, disk and network keep up.
double project(const Work& work, int cores) {
  return 1e6 / std::max({work.loop_us, work.connections_us * 2 / cores, work.processor_us / cores});
}

struct Rival {
  std::string name;
  std::function<Work()> round;
};

void compare(const std::string& load, std::uint32_t clients, const std::vector<Rival>& rivals) {
  std::vector<std::vector<Work>> rounds(rivals.size());
  for (std::size_t i = 0; i < kRounds * rivals.size(); ++i)
    rounds[i % rivals.size()].push_back(rivals[i % rivals.size()].round());
  const Work own = medians_of(rounds.front());
  for (std::size_t i = 0; i < rivals.size(); ++i) {
    const Work work = medians_of(rounds[i]);
    const auto print = [&](double Work::* figure, int digits) {
      std::printf(" %8.*f (%4.2f)", digits, work.*figure, own.*figure / work.*figure);
    };
    std::printf("%-22s %5u  %-6s", load.c_str(), clients, rivals[i].name.c_str());
    print(&Work::per_second, 0);
    print(&Work::slow_ms, 2);
    print(&Work::processor_us, 1);
    if (rivals[i].name != "etcd") print(&Work::loop_us, 1);
    if (i == 0 && own.connections_us >= own.processor_us / 10)
      std::printf(" %8.1f %8.0f %8.0f", own.connections_us, project(own, 8), project(own, 16));
    std::printf("\n");
  }
}

class EtcdRivals {
 public:
  EtcdRivals(std::string name, std::uint32_t nodes, bool tls)
      : name_(std::move(name)), clients_(tls) {
    for (const auto& [rival, product] :
         {std::pair("plumbd", Product::kPlumbd), std::pair("former", Product::kFormerPlumbd),
          std::pair("etcd", Product::kEtcd)}) {
      if (program_of(product).empty()) continue;
      MeasuredStore& store =
          stores_.emplace_back(clients_, product, folders_.emplace_back().path(), nodes, tls);
      store.fill(kThreadsKeys);
      names_.emplace_back(rival);
    }
  }

  void compare_all(const std::vector<std::uint32_t>& counts) {
    for (const auto& [kind, operation] : {std::pair("get", random_gets(kThreadsKeys)),
                                          std::pair("put", random_puts(kThreadsKeys))}) {
      for (const std::uint32_t count : counts) {
        compare_load(kind, count, [&, &same = operation](MeasuredStore& store) {
          return store.measure(count, same, kRoundSeconds, kWarmSeconds);
        });
      }
    }
    compare_load("Kubernetes", 100, [](MeasuredStore& store) {
      return store.serve_kubernetes(100, kObjects, kRoundSeconds, kWarmSeconds);
    });
  }

 private:
  void compare_load(const std::string& kind, std::uint32_t count,
                    const std::function<Work(MeasuredStore&)>& round) {
    std::vector<Rival> rivals;
    for (MeasuredStore& store : stores_)
      rivals.push_back({names_[rivals.size()], [&] { return round(store); }});
    compare(name_ + " " + kind, count, rivals);
  }

  const std::string name_;
  StoreClients clients_;
  std::list<Scratch> folders_;
  std::list<MeasuredStore> stores_;
  std::vector<std::string> names_;
};

// One node of the controller, the ring or Redis, whose clients are bare sockets.
class PlainServer {
 public:
  PlainServer(Product product, const std::string& program)
      : product_(product),
        protocol_(product == Product::kRedis ? redis_protocol() : http_protocol()),
        node_(product, folder_.path(), 1) {
    node_.use_program(program);
    node_.start();
    Connections one(node_.addresses().front(), 1, protocol_.answer_size);
    for (std::uint64_t key = 0; key < kHttpKeys;) {
      one.send(0, request_for(key, /*writes=*/true));
      one.receive(1, [&](std::size_t, BytesView answer) { key += has_succeeded(answer) ? 1 : 0; });
    }
  }

  Work measure(std::size_t clients, bool writes) {
    Connections all(node_.addresses().front(), clients, protocol_.answer_size);
    std::vector<Steady::time_point> sent_at(clients);
    std::vector<double> latencies;
    const auto send = [&](std::size_t client) {
      sent_at[client] = Steady::now();
      all.send(client, request_for(mix(++requests_) % kHttpKeys, writes));
    };
    const auto run_for = [&](double seconds) {
      for (const auto begun = Steady::now(); seconds_since(begun) < seconds;) {
        all.receive(1, [&](std::size_t client, BytesView answer) {
          if (!has_succeeded(answer)) give_up("a request has failed: " + Bytes(answer));
          latencies.push_back(1000 * seconds_since(sent_at[client]));
          send(client);
        });
      }
    };
    for (std::size_t client = 0; client < clients; ++client) send(client);
    run_for(kWarmSeconds);
    latencies.clear();
    const Work work = work_of(node_, [&] {
      run_for(kRoundSeconds);
      return latencies;
    });
    all.receive(clients);
    return work;
  }

 private:
  Bytes request_for(std::uint64_t number, bool writes) const {
    const std::string key = "key" + std::to_string(number);
    Bytes value = std::to_string(requests_);
    value.resize(256, 'v');
    if (product_ == Product::kRing) {
      const Bytes body = R"({"key":")" + key + R"(","value":")" + encode_base64(value) + "\"}";
      return writes ? encode_http("POST /kv", body) : encode_http("GET /kv/" + key, "");
    }
    if (writes) return protocol_.encode_put(key, value);
    if (product_ == Product::kRedis) return encode_redis({"GET", key});
    return encode_http("GET /v1/kv/" + (kBenchSpace + ("/" + key)), "");
  }

  bool has_succeeded(BytesView answer) const {
    return answer.starts_with(protocol_.success) || answer.starts_with("$256");
  }

  const Product product_;
  const Protocol protocol_;
  const Scratch folder_;
  StoreServers node_;
  std::uint64_t requests_ = 0;
};

void compare_with_redis(const std::string& name, Product product) {
  std::list<std::pair<std::string, PlainServer>> servers;
  const auto add = [&](const char* rival, Product kind, const std::string& program) {
    if (program.empty()) return;
    servers.emplace_back(std::piecewise_construct, std::tuple(rival), std::tuple(kind, program));
  };
  add("plumbd", product, program_of(product));
  add("former", product, program_of(Product::kFormerPlumbd));
  add("redis", Product::kRedis, program_of(Product::kRedis));
  for (const bool writes : {false, true}) {
    for (const std::uint32_t clients : {1, 100, 1000}) {
      std::vector<Rival> rivals;
      for (auto& one : servers)
        rivals.push_back({one.first, [&] { return one.second.measure(clients, writes); }});
      compare(name + (writes ? " put" : " get"), clients, rivals);
    }
  }
}

int run(int argc, char** argv) {
  constexpr std::array<std::string_view, 5> kParts{"mvcc", "tls", "three", "controller", "ring"};
  if (argc > 2 || (argc == 2 && std::ranges::count(kParts, argv[1]) == 0)) {
    std::fprintf(stderr, "usage: threads_bench [mvcc | tls | three | controller | ring]\n");
    return 2;
  }
  const auto runs = [&](std::string_view part) { return argc == 1 || part == argv[1]; };
  // On two cores, the clients would leave none for a connection thread.
  ::setenv("PLUMB_TEST_IGNORES_IDLE_TIME", "1", 1);
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  std::printf(
      "A row has the medians of %d rounds of %g s, and in brackets plumbd divided by that row.\n"
      "Times are for each operation, summed over the nodes. The last two columns are projected.\n"
      "%-20s %7s  %-6s %15s %15s %15s %15s %8s %8s %8s\n",
      kRounds, kRoundSeconds, "load", "clients", "", "per second", "p99 ms", "processor us",
      "loop us", "conn. us", "8 cores", "16 cores");
  if (runs("mvcc")) EtcdRivals("MVCC", 1, false).compare_all({1, 100, 1000});
  if (runs("tls")) EtcdRivals("MVCC, mTLS", 1, true).compare_all({1, 100, 1000});
  if (runs("three")) EtcdRivals("three nodes", 3, false).compare_all({100});
  if (runs("controller")) compare_with_redis("controller", Product::kController);
  if (runs("ring")) compare_with_redis("ring", Product::kRing);
  return 0;
}

}  // namespace
}  // namespace plumbline::bench

int main(int argc, char** argv) { return plumbline::bench::run(argc, argv); }
