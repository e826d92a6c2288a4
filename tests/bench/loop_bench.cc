// The time of the event loop for a request, which limits a node however many cores it has:
//
//   loop_bench          about ten minutes
//   loop_bench PART     only "one" or "three" nodes with gets and puts, or "k8s"
//   loop_bench --quick  whether it works, in seconds; its figures mean nothing
//
// The MVCC store runs beside etcd and floor_server.cc, and beside the plumbd that the variable
// FORMER_PLUMBD names. The servers take turns. Nothing is judged here.
#include <cinttypes>
#include <list>
#include <string_view>

#include "tests/bench/measured_store.h"

namespace plumbline::bench {
namespace {

struct Scale {
  std::uint64_t keys = 1'000'000;  // on one node; on three a tenth, each put ten times
  std::uint64_t objects = 10'000;  // of Kubernetes
  int rounds = 3;
  double seconds = 2;
  std::uint32_t clients = 1000;  // at most; also the number of watchers
  std::uint64_t watched_puts = 1000;
};
constexpr Scale kQuick{
    .keys = 2000, .objects = 100, .rounds = 1, .seconds = 0.05, .clients = 120, .watched_puts = 20};
constexpr std::uint64_t kHotKeys = 10'000;

class Rivals {
 public:
  using Work = MeasuredStore::Work;

  Rivals(std::uint32_t nodes, const Scale& scale, bool tls = false)
      : scale_(scale), tls_(tls), clients_(tls) {
    stores_.emplace_back("plumbd", clients_, Product::kPlumbd, nodes, tls);
    if (!program_of(Product::kFormerPlumbd).empty())
      stores_.emplace_back("former", clients_, Product::kFormerPlumbd, nodes, tls);
    stores_.emplace_back("etcd", clients_, Product::kEtcd, nodes, tls);
    std::printf("\n%" PRIu32 " node%s; etcd %s\n%-30s %15s %15s %15s %15s\n", nodes,
                nodes == 1 ? "" : "s", stores_.back().store.version().c_str(), "", "per second",
                "loop us", "processor us", "p99 ms");
    if (!tls) stores_.emplace_back("floor", clients_, Product::kFloor, nodes, tls);
  }

  void compare_requests(std::uint64_t keys) {
    for (Rival* const rival : with_data()) {
      for (std::uint64_t puts = 0; puts < scale_.keys; puts += keys) rival->store.fill(keys);
    }
    for (const std::uint32_t clients : {1u, 100u, scale_.clients})
      compare("get", clients, random_gets(keys), all());
    compare("hot get", 100, random_gets(std::min(keys, kHotKeys)), all());
    for (const std::uint32_t clients : {1u, 100u, scale_.clients})
      compare("put", clients, random_puts(keys), with_data());
    compare_figure("p99 to watchers, ms", [this](MeasuredStore& store) {
      return store.watch(scale_.clients, scale_.watched_puts).slow_ms;
    });
    compare_figure("memory, MiB", memory_of);
    compare_figure("restart, s", &MeasuredStore::restart);
  }

  void compare_kubernetes() {
    for (const std::uint32_t clients : {100u, scale_.clients}) {
      compare_rounds(tls_ ? "k8s_tls" : "k8s", clients, with_data(), [&](MeasuredStore& store) {
        return store.serve_kubernetes(clients, scale_.objects, scale_.seconds);
      });
    }
    if (!tls_) compare_figure("k8s memory, MiB", memory_of);
  }

 private:
  struct Rival {
    Rival(const char* its_name, StoreClients& clients, Product its_product, std::uint32_t nodes,
          bool tls)
        : name(its_name), product(its_product), store(clients, product, data.path(), nodes, tls) {}

    const char* name;
    Product product;
    Scratch data;
    MeasuredStore store;
  };
  using Some = std::vector<Rival*>;

  static double memory_of(MeasuredStore& store) { return store.servers().memory_mib(); }

  Some all() {
    Some rivals;
    for (Rival& rival : stores_) rivals.push_back(&rival);
    return rivals;
  }
  Some with_data() {
    Some rivals = all();
    std::erase_if(rivals, [](const Rival* one) { return one->product == Product::kFloor; });
    return rivals;
  }

  void compare(const char* name, std::uint32_t clients, const EtcdOperation& operation,
               const Some& rivals) {
    compare_rounds(name, clients, rivals, [&](MeasuredStore& store) {
      return store.measure(clients, operation, scale_.seconds);
    });
  }

  void compare_rounds(const char* name, std::uint32_t clients, const Some& rivals,
                      const std::function<Work(MeasuredStore&)>& round) const {
    std::vector<std::vector<Work>> rounds(rivals.size());
    for (std::size_t i = 0; i < scale_.rounds * rivals.size(); ++i)
      rounds[i % rivals.size()].push_back(round(rivals[i % rivals.size()]->store));
    const Work own = medians_of(rounds.front());
    for (std::size_t i = 0; i < rivals.size(); ++i) {
      const Work work = medians_of(rounds[i]);
      std::printf("%-8s %5" PRIu32 " clients  %-6s", name, clients, rivals[i]->name);
      print(work.per_second, own.per_second, 0);
      if (rivals[i]->product == Product::kEtcd) {
        std::printf("%16s", "");  // it has no single loop
      } else {
        print(work.loop_us, own.loop_us, 1);
      }
      print(work.processor_us, own.processor_us, 1);
      print(work.slow_ms, own.slow_ms, 2);
      std::printf("\n");
    }
  }

  void compare_figure(const char* name, const std::function<double(MeasuredStore&)>& measure) {
    double own = 0;
    for (Rival* const rival : with_data()) {
      const double figure = measure(rival->store);
      if (rival->product == Product::kPlumbd) own = figure;
      std::printf("%-23s %-6s", name, rival->name);
      print(figure, own, 2);
      std::printf("\n");
    }
  }

  static void print(double figure, double own, int digits) {
    std::printf(" %8.*f (%4.2f)", digits, figure, own / figure);
  }

  const Scale scale_;
  const bool tls_;
  StoreClients clients_;
  std::list<Rival> stores_;
};

int run(int argc, char** argv) {
  const std::string_view word = argc > 1 ? argv[1] : "";
  const bool quick = word == "--quick";
  const auto runs = [&](std::string_view part) { return argc == 1 || quick || word == part; };
  if (argc > 2 || !(runs("one") || runs("three") || runs("k8s"))) {
    std::fprintf(stderr, "usage: loop_bench [--quick | one | three | k8s]\n");
    return 2;
  }
  const Scale scale = quick ? kQuick : Scale();
  std::setvbuf(stdout, nullptr, _IOLBF, 0);
  std::printf(
      "%s, with the loads of store_bench. Each store first gets %" PRIu64
      " puts in transactions.\n"
      "A row has the medians of %d rounds of %g s, and in brackets plumbd divided by that row.\n"
      "Times are for each operation, summed over the nodes. A hot get reads one of %" PRIu64
      " keys.\n",
      program_of(Product::kPlumbd).c_str(), scale.keys, scale.rounds, scale.seconds,
      std::min(kHotKeys, scale.keys));
  if (runs("one")) Rivals(1, scale).compare_requests(scale.keys);
  if (runs("three")) Rivals(3, scale).compare_requests(scale.keys / 10);
  if (!runs("k8s")) return 0;
  for (const std::uint32_t nodes : {1, 3}) Rivals(nodes, scale).compare_kubernetes();
  Rivals(3, scale, /*tls=*/true).compare_kubernetes();
  return 0;
}

}  // namespace
}  // namespace plumbline::bench

int main(int argc, char** argv) { return plumbline::bench::run(argc, argv); }
