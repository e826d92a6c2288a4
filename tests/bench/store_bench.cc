// `plumbd replica --store mvcc` and etcd under the same load, on the same disk:
//
//   store_bench           about an hour
//   store_bench --writes  only the puts and the mix of Kubernetes
//   store_bench --k8s     only that mix
//   store_bench --quick   whether it works, in seconds; its figures mean nothing
//
// The variable ETCD names the path of another etcd than Debian's.
// Both stores run all the time, and one at a time has work. Nothing is judged here.
#include <cinttypes>
#include <cstring>
#include <thread>

#include "tests/bench/measured_store.h"

namespace plumbline::bench {
namespace {

struct Scale {
  std::uint64_t keys = 1'000'000;  // on one node; on three a tenth
  std::uint64_t objects = 10'000;  // of Kubernetes
  int rounds = 3;
  double seconds = 10;           // of each round of a load
  std::uint32_t clients = 1000;  // at most; also the number of watchers
  std::uint64_t pages = 20;
  std::uint64_t watched_puts = 1000;
};
constexpr Scale kQuick{.keys = 3000,
                       .objects = 100,
                       .rounds = 1,
                       .seconds = 0.05,
                       .clients = 120,
                       .pages = 3,
                       .watched_puts = 20};
constexpr std::uint64_t kContendedKeys = 1000;

class Comparison {
 public:
  Comparison(std::uint32_t nodes, std::uint64_t keys, bool tls, const Scale& scale)
      : keys_(keys),
        scale_(scale),
        clients_(tls),
        etcd_(clients_, Product::kEtcd, made("etcd"), nodes, tls),
        plumbd_(clients_, Product::kPlumbd, made("plumbd"), nodes, tls) {
    std::printf("\n%" PRIu32 " node%s, %" PRIu64 " keys, TLS %s; etcd %s\n", nodes,
                nodes == 1 ? "" : "s", keys, tls ? "mutual" : "off", etcd_.version().c_str());
  }

  static void print_head() {
    std::printf("%18s %26s   %26s   %26s\n", "", "operations per second", "processor us for each",
                "99 % take at most ms");
    std::printf("%18s", "");
    for (int i = 0; i < 3; ++i) std::printf(" %9s %9s %6s  ", "etcd", "plumbd", "ratio");
    std::printf("\n");
  }

  void compare_puts() {
    print_head();
    const Work etcd = etcd_.fill(keys_);
    print("txn", kWritingClients, etcd, plumbd_.fill(keys_));
    for (const std::uint32_t clients : {1u, 16u, 100u, scale_.clients})
      compare("put", clients, random_puts(keys_));
    compare("nil", 100, untaken_puts(keys_));
  }

  void compare_kubernetes() {
    print_head();
    compare_rounds("k8s", 100, [this](MeasuredStore& store) {
      return store.serve_kubernetes(100, scale_.objects, scale_.seconds);
    });
  }

  // REQUIRES: compare_puts() has stored the keys.
  void compare_reads() {
    for (const std::uint32_t clients : {1u, 16u, 100u, scale_.clients})
      compare("get", clients, random_gets(keys_));
    compare("cas", 100, random_swaps(kContendedKeys));
  }

  void compare_watches() {
    std::printf("\n%-40s %9s %9s %6s\n", "", "etcd", "plumbd", "ratio");
    const MeasuredStore::Events etcd = etcd_.watch(scale_.clients, scale_.watched_puts);
    const MeasuredStore::Events plumbd = plumbd_.watch(scale_.clients, scale_.watched_puts);
    print("watchers: 1,000 events per second", etcd.per_second / 1000, plumbd.per_second / 1000);
    print("watchers: median delay of one put, ms", etcd.median_ms, plumbd.median_ms);
  }

  void compare_state() {
    double etcd_ms = 0;
    double plumbd_ms = 0;
    const auto pages = static_cast<double>(scale_.pages);
    for (std::uint64_t i = 0; i < scale_.pages; ++i) {
      const std::uint64_t from = i * (keys_ - kPageKeys) / scale_.pages;
      etcd_ms += etcd_.read_page(from) / pages;
      plumbd_ms += plumbd_.read_page(from) / pages;
    }
    print("page of 1,000 keys, mean, ms", etcd_ms, plumbd_ms);
    print("memory, MiB", etcd_.servers().memory_mib(), plumbd_.servers().memory_mib());
    print("disk, MiB", etcd_.servers().disk_mib(), plumbd_.servers().disk_mib());
    const double etcd_s = etcd_.restart();
    print("restart until a read is answered, s", etcd_s, plumbd_.restart());
    print("memory after that, MiB", etcd_.servers().memory_mib(), plumbd_.servers().memory_mib());
  }

  // Of ten old revisions for each key.
  void compare_compaction() {
    const auto compact = [this](MeasuredStore& store) {
      for (int version = 0; version <= 10; ++version) store.fill(keys_);
      return store.compact(keys_, scale_.seconds);
    };
    const MeasuredStore::Compaction etcd = compact(etcd_);
    const MeasuredStore::Compaction plumbd = compact(plumbd_);
    print("compaction of 10 revisions a key, s", etcd.seconds, plumbd.seconds);
    print("99 % of the puts before it, ms", etcd.slow_ms_before, plumbd.slow_ms_before);
    print("99 % of the puts meanwhile, ms", etcd.slow_ms, plumbd.slow_ms);
    print("meanwhile / before", etcd.slow_ms / etcd.slow_ms_before,
          plumbd.slow_ms / plumbd.slow_ms_before);
  }

  void check_perf(const char* load) {
    for (MeasuredStore* const store : {&etcd_, &plumbd_}) {
      std::printf("etcdctl check perf --load=%s on %s\n", load,
                  store == &etcd_ ? "etcd" : "plumbd");
      for (const std::string& line : store->check_perf(load)) std::printf("  %s\n", line.c_str());
      std::fflush(stdout);
    }
  }

 private:
  using Work = MeasuredStore::Work;

  std::string made(const char* name) const {
    std::filesystem::create_directory(scratch_.path() + "/" + name);
    return scratch_.path() + "/" + name;
  }

  void compare(const char* name, std::uint32_t clients, const EtcdOperation& operation) {
    compare_rounds(name, clients, [&](MeasuredStore& store) {
      return store.measure(clients, operation, scale_.seconds);
    });
  }

  // The stores take turns, so that a slow minute of the machine meets both.
  void compare_rounds(const char* name, std::uint32_t clients,
                      const std::function<Work(MeasuredStore&)>& round) {
    std::vector<Work> etcd;
    std::vector<Work> plumbd;
    for (int i = 0; i < scale_.rounds; ++i) {
      etcd.push_back(round(etcd_));
      plumbd.push_back(round(plumbd_));
    }
    print(name, clients, medians_of(etcd), medians_of(plumbd));
  }

  static void print(const char* name, std::uint32_t clients, const Work& etcd, const Work& plumbd) {
    std::printf("%s %5" PRIu32 " client%s", name, clients, clients == 1 ? " " : "s");
    const auto print_pair = [](double a, double b, int digits) {
      std::printf(" %9.*f %9.*f %6.2f  ", digits, a, digits, b, b / a);
    };
    print_pair(etcd.per_second, plumbd.per_second, 0);
    print_pair(etcd.processor_us, plumbd.processor_us, 1);
    print_pair(etcd.slow_ms, plumbd.slow_ms, 2);
    std::printf("\n");
    std::fflush(stdout);
  }
  static void print(const char* name, double etcd, double plumbd) {
    std::printf("%-40s %9.2f %9.2f %6.3f\n", name, etcd, plumbd, plumbd / etcd);
    std::fflush(stdout);
  }

  const std::uint64_t keys_;
  const Scale scale_;
  const Scratch scratch_;
  StoreClients clients_;
  MeasuredStore etcd_;
  MeasuredStore plumbd_;
};

void compare_all(bool tls, const Scale& scale) {
  {
    Comparison three_nodes(3, scale.keys / 10, tls, scale);
    three_nodes.compare_puts();
    three_nodes.compare_reads();
    three_nodes.compare_watches();
  }
  {
    Comparison one_node(1, scale.keys, tls, scale);
    one_node.compare_puts();
    one_node.compare_reads();
    one_node.compare_watches();
    one_node.compare_state();
  }
  Comparison(1, scale.keys / 10, tls, scale).compare_compaction();
}

void compare_kubernetes(const Scale& scale) {
  for (const bool tls : {false, true})
    Comparison(3, scale.objects, tls, scale).compare_kubernetes();
  Comparison(1, scale.objects, false, scale).compare_kubernetes();
}

// The mean, because a median would leave out the rounds with a compaction of the tables.
void measure_growth(const Scale& scale) {
  StoreClients clients;
  const Scratch small_folder;
  const Scratch large_folder;
  MeasuredStore small(clients, Product::kPlumbd, small_folder.path(), 1, false);
  MeasuredStore large(clients, Product::kPlumbd, large_folder.path(), 1, false);
  const std::uint64_t few = scale.keys / 10;
  const std::uint64_t many = 2 * scale.keys;
  large.fill(many);
  small.fill(few);
  double few_us = 0;
  double many_us = 0;
  for (int i = 0; i < scale.rounds; ++i) {
    few_us += small.measure(100, random_puts(few), scale.seconds).processor_us / scale.rounds;
    many_us += large.measure(100, random_puts(many), scale.seconds).processor_us / scale.rounds;
  }
  std::printf("\nplumbd, 100 clients, mean processor us for a put: %.1f with %" PRIu64
              " keys, %.1f with %" PRIu64 "; ratio %.2f\n",
              few_us, few, many_us, many, many_us / few_us);
}

int run(int argc, char** argv) {
  const bool quick = argc == 2 && std::strcmp(argv[1], "--quick") == 0;
  const bool only_writes = argc == 2 && std::strcmp(argv[1], "--writes") == 0;
  const bool only_kubernetes = argc == 2 && std::strcmp(argv[1], "--k8s") == 0;
  if (argc != 1 && !quick && !only_writes && !only_kubernetes) {
    std::fprintf(stderr, "usage: store_bench [--writes | --k8s | --quick]\n");
    return 2;
  }
  const Scale scale = quick ? kQuick : Scale();
  std::printf(
      "plumbd %s --store mvcc beside etcd with %u processors, one disk and the default settings\n"
      "of both, which sync each put. Keys have 13 bytes. Values have 256, and compress to half.\n"
      "Each client has a connection, and sends a request when the previous one was answered;\n"
      "clients use all nodes in turn. Reads are linearizable. Ratios are plumbd / etcd. A load\n"
      "shows the medians of %d rounds of %g s, except for txn.\n"
      "  k8s       compares and puts objects of 2 KiB, with 30 watchers, lists and compactions\n"
      "  txn       stores all keys once, 100 in each transaction\n"
      "  nil       a put that passes the log and stores nothing\n"
      "  cas       reads one of 1,000 keys, and repeats a compare-and-swap until it succeeds\n"
      "  watchers  %u of them watch one key, which 16 clients write\n",
      PLUMBLINE_VERSION, std::thread::hardware_concurrency(), scale.rounds, scale.seconds,
      scale.clients);
  compare_kubernetes(scale);
  if (only_kubernetes) return 0;
  measure_growth(scale);
  if (only_writes) {
    Comparison(3, scale.keys / 10, false, scale).compare_puts();
    Comparison(1, scale.keys, false, scale).compare_puts();
    return 0;
  }
  for (const bool tls : {false, true}) compare_all(tls, scale);
  if (quick) return 0;
  for (const char* const load : {"l", "xl"}) Comparison(3, 0, false, scale).check_perf(load);
  return 0;
}

}  // namespace
}  // namespace plumbline::bench

int main(int argc, char** argv) { return plumbline::bench::run(argc, argv); }
