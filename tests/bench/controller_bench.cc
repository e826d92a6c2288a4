// `plumbd controller` beside Redis on the same disk, and its client's cache beside a map:
//
//   controller_bench           about 90 seconds
//   controller_bench --quick   whether it works, in seconds; its figures mean nothing
//
// Both servers run all the time, and one at a time has work. Nothing is judged here.
#include <malloc.h>
#include <sys/resource.h>

#include <condition_variable>
#include <cstring>
#include <future>
#include <map>
#include <mutex>
#include <plumkv/DistributedMemory.hpp>
#include <shared_mutex>
#include <thread>
#include <unordered_map>

#include "nodes/base/hash.h"
#include "tests/bench/controller_load.h"
#include "tests/bench/measure.h"
#include "tests/bench/store_servers.h"

namespace plumbline::bench {
namespace {

using plum::kv::DistributedMemory;

constexpr std::size_t kValueBytes = 256;
constexpr std::size_t kCaches = 100;
constexpr std::size_t kIdleStreams = 1000;

struct Scale {
  std::uint64_t keys = 10'000;
  int rounds = 3;      // in which the two sides take turns
  double seconds = 3;  // of one turn
};
constexpr Scale kQuick{.keys = 200, .rounds = 1, .seconds = 0.05};

std::string key_of(std::uint64_t number) { return "key" + std::to_string(number); }

Bytes value_of(std::uint64_t number) {
  Bytes value = std::to_string(number);
  value.resize(kValueBytes, 'v');
  return value;
}

void print_head(const char* other, const char* own) {
  std::printf("\n%-52s %12s %12s %6s  %s\n", "", other, own, "ratio", "goal");
}

void print_row(const std::string& name, double other, double own, const char* goal) {
  const int digits = std::max(other, own) < 1000 ? 2 : 0;
  std::printf("%-52s %12.*f %12.*f %6.2f  %s\n", name.c_str(), digits, other, digits, own,
              own / other, goal);
  std::fflush(stdout);
}

struct Work {
  double count = 0;
  double seconds = 0;
  double processor_seconds = 0;

  double per_second() const { return count / seconds; }
  double processor_us() const { return 1e6 * processor_seconds / count; }
};

class Server {
 public:
  Server(Product product, Protocol protocol)
      : protocol_(std::move(protocol)), process_(product, scratch_.path(), 1) {
    process_.start();
    Work first;  // waits until the server is ready
    write(1, {.keys = 1, .seconds = 0}, first);
  }

  Address address() const { return process_.addresses().front(); }
  Connections connect(std::size_t count) const { return {address(), count, protocol_.answer_size}; }
  Bytes next_put(std::uint64_t keys) {
    ++puts_;
    return protocol_.encode_put(key_of(mix(puts_) % keys), value_of(puts_));
  }

  // Adds to `work`. A refused write does not count. These clients are plain sockets, not the fibers
  // of a Load, so that they take as little CPU time as possible from the server.
  void write(std::size_t clients, const Scale& scale, Work& work) {
    Connections connections = connect(clients);
    const double used = process_.processor_seconds();
    const auto begun = Steady::now();
    for (std::size_t i = 0; i < clients; ++i) connections.send(i, next_put(scale.keys));
    for (std::size_t running = clients; running > 0;) {
      connections.receive(1, [&](std::size_t i, BytesView answer) {
        if (answer.starts_with(protocol_.success)) ++work.count;
        if (seconds_since(begun) < scale.seconds) return connections.send(i, next_put(scale.keys));
        --running;
      });
    }
    work.seconds += seconds_since(begun);
    work.processor_seconds += process_.processor_seconds() - used;
    if (work.count == 0) give_up(text_of(address()) + " has refused all writes");
  }

  std::unique_ptr<Connections> subscribe(std::size_t count) const {
    auto streams = std::make_unique<Connections>(address(), count, protocol_.subscribed_size);
    for (std::size_t i = 0; i < count; ++i) streams->send(i, protocol_.subscription);
    streams->receive(count);
    return streams;
  }

  double measure_stream_kib() const {
    const double before = process_.memory_mib();
    const auto streams = subscribe(kIdleStreams);
    return 1024 * (process_.memory_mib() - before) / kIdleStreams;
  }

 private:
  const Scratch scratch_;
  const Protocol protocol_;
  StoreServers process_;
  std::uint64_t puts_ = 0;
};

struct Servers {
  Server redis{Product::kRedis, redis_protocol()};
  Server controller{Product::kController, http_protocol()};

  auto open_cache() const {
    return DistributedMemory::create(kBenchSpace, "http://" + text_of(controller.address()));
  }
};

void compare_writes(const Scale& scale) {
  Servers servers;
  for (const std::size_t clients : {1, 16, 1000}) {
    Work redis;
    Work own;
    for (int round = 0; round < scale.rounds; ++round) {
      servers.redis.write(clients, scale, redis);
      servers.controller.write(clients, scale, own);
    }
    print_row("writes per second, clients: " + std::to_string(clients), redis.per_second(),
              own.per_second(), clients < 1000 ? "ratio >= 1; 1,000" : "ratio >= 0.5; 1,000");
    print_row("  processor us of the server per write", redis.processor_us(), own.processor_us(),
              "ratio <= 4");
  }
}

// The milliseconds that 99 % of the calls do not exceed.
double measure_slow_ms(double seconds, const std::function<void()>& call) {
  std::vector<double> times;
  for (const auto first = Steady::now(); times.empty() || seconds_since(first) < seconds;) {
    const auto begun = Steady::now();
    call();
    times.push_back(1000 * seconds_since(begun));
  }
  std::sort(times.begin(), times.end());
  return at_part(times, 0.99);
}

double measure_caches(Servers& servers, double seconds) {
  std::mutex mutex;
  std::condition_variable complete;
  std::size_t reached = 0;
  std::vector<std::shared_ptr<DistributedMemory>> caches;
  while (caches.size() < kCaches) {
    caches.push_back(servers.open_cache());
    caches.back()->subscribe([&](const std::string&, const std::string&) {
      const std::lock_guard lock(mutex);
      if (++reached == kCaches) complete.notify_one();
    });
  }
  Connections writer = servers.controller.connect(1);
  return measure_slow_ms(seconds, [&] {
    writer.send(0, servers.controller.next_put(1));
    writer.receive(1);
    std::unique_lock lock(mutex);
    if (!complete.wait_for(lock, std::chrono::minutes(1), [&] { return reached == kCaches; })) {
      give_up("a write has reached " + std::to_string(reached) + " caches");
    }
    reached = 0;
  });
}

double measure_subscribers(Server& redis, double seconds, bool writes) {
  const auto subscribers = redis.subscribe(kCaches);
  Connections writer = redis.connect(1);
  const Bytes publish = encode_redis({"PUBLISH", kBenchSpace, value_of(0)});
  return measure_slow_ms(seconds, [&] {
    writer.send(0, writes ? redis.next_put(1) + publish : publish);
    subscribers->receive(kCaches);
    writer.receive(writes ? 2 : 1);
  });
}

// A client cannot see the moment of a commit, so the time begins when it sends the write.
void compare_notification(const Scale& scale) {
  Servers servers;
  const double seconds = 2 * scale.seconds;
  const double own = measure_caches(servers, seconds);
  print_row("from a synced write to 100 caches, p99, ms",
            measure_subscribers(servers.redis, seconds, true), own, "ratio <= 2");
  print_row("  the same beside PUBLISH without SET and sync",
            measure_subscribers(servers.redis, seconds, false), own, "");
}

// New servers have no free memory that the streams could reuse.
void compare_idle_streams() {
  const Servers servers;
  print_row("server memory for an idle stream, KiB", servers.redis.measure_stream_kib(),
            servers.controller.measure_stream_kib(), "64 KiB");
}

// Allocated by all threads of this process.
double heap_mib() {
  const struct mallinfo2 heap = ::mallinfo2();
  return mib(heap.uordblks + heap.hblkhd);
}

// Adds to `work`.
template <class Get>
void read_keys(int threads, const Scale& scale, const Get& get, Work& work) {
  std::vector<std::string> keys;
  while (keys.size() < scale.keys) keys.push_back(key_of(mix(keys.size()) % scale.keys));
  const auto begun = Steady::now();
  std::vector<std::future<std::size_t>> readers(threads);
  for (auto& reader : readers) {
    reader = std::async(std::launch::async, [&] {
      std::size_t count = 0;
      for (; count == 0 || seconds_since(begun) < scale.seconds / 4; count += keys.size()) {
        for (const std::string& key : keys) {
          if (get(key).size() != kValueBytes) give_up(key + " has a wrong value");
        }
      }
      return count;
    });
  }
  for (auto& reader : readers) work.count += static_cast<double>(reader.get());
  work.seconds += seconds_since(begun);
}

void compare_cache(const Scale& scale) {
  const Servers servers;
  const auto writer = servers.open_cache();
  std::map<std::string, std::string> all;
  for (std::uint64_t i = 0; i < scale.keys; ++i) all[key_of(i)] = value_of(i);
  if (!writer->putBatch(all)) give_up("the controller has refused a batch");
  writer->refresh();
  const double empty = heap_mib();
  const std::unordered_map<std::string, std::string> map(all.begin(), all.end());
  const double with_map = heap_mib();
  const auto cache = servers.open_cache();
  cache->refresh();
  print_row("heap for " + std::to_string(scale.keys) + " keys, MiB", with_map - empty,
            heap_mib() - with_map, "ratio <= 2");
  std::shared_mutex mutex;
  const auto get_from_map = [&](const std::string& key) {
    const std::shared_lock lock(mutex);
    return map.at(key);
  };
  const auto get_from_cache = [&](const std::string& key) { return cache->get(key); };
  for (const int threads : {1, 2}) {
    Work other;
    Work own;
    for (int round = 0; round < scale.rounds; ++round) {
      read_keys(threads, scale, get_from_map, other);
      read_keys(threads, scale, get_from_cache, own);
    }
    print_row("reads per second, threads: " + std::to_string(threads), other.per_second(),
              own.per_second(), "ratio >= 1; 10,000");
  }
}

int run(int argc, char** argv) {
  const bool quick = argc == 2 && std::strcmp(argv[1], "--quick") == 0;
  if (argc != 1 && !quick) {
    std::fprintf(stderr, "usage: controller_bench [--quick]\n");
    return 2;
  }
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  const Scale scale = quick ? kQuick : Scale();
  std::printf(
      "plumbd %s controller beside Redis (appendfsync always) with %u processors and one disk.\n"
      "Values have 256 bytes. Each client has a connection, and writes a random key when the last\n"
      "write was answered. The subscribers of Redis are sockets; those of plumbd are caches with\n"
      "callbacks. The map is a std::unordered_map with a std::shared_mutex; reads copy the "
      "value.\n",
      PLUMBLINE_VERSION, std::thread::hardware_concurrency());
  print_head("Redis", "plumbd");
  compare_writes(scale);
  compare_notification(scale);
  compare_idle_streams();
  print_head("map", "cache");
  compare_cache(scale);
  return 0;
}

}  // namespace
}  // namespace plumbline::bench

int main(int argc, char** argv) { return plumbline::bench::run(argc, argv); }
