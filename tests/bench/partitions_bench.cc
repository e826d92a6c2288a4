// What partitions cost in real processes, while they idle, fail over, split, merge and move:
//
//   partitions_bench                            all parts; needs 10 GiB of disk space
//   partitions_bench idle|load|changes [SCALE]  one part, with SCALE times the sizes, such as 0.01
//
// Nothing is judged here.
#include <cinttypes>
#include <csignal>
#include <deque>

#include "network/etcd/messages.pb.h"
#include "nodes/base/hash.h"
#include "tests/bench/partitions_load.h"

namespace plumbline::bench {
namespace {

constexpr std::size_t kValueBytes = 256;
constexpr std::size_t kLargeValueBytes = 8 << 10;
constexpr std::uint64_t kItemsPerBatch = 32;

std::uint64_t scaled(double scale, double full) {
  return std::max<std::uint64_t>(3, static_cast<std::uint64_t>(scale * full));
}

void print(const char* name, double first, double second) {
  std::printf("  %-56s %10.2f %10.2f %7.2f\n", name, first, second, second / first);
  std::fflush(stdout);
}

void print_difference(const char* name, double first, double second) {
  std::printf("  %-56s %10.2f %10.2f %+7.2f\n", name, first, second, second - first);
}

struct Idle {
  double processor_percent = 0;
  double memory_mb = 0;
  double bytes_to_files = 0;
  double bytes_to_disk = 0;
  double restart_ms = 0;
  double failover_ms = 0;
};

// Kills the leader of the first partition, and writes once to each partition that it led.
double measure_failover(PartitionedStore& store) {
  const std::vector<mkv::Partition> all = store.wait_for_leaders();
  std::vector<Bytes> keys;
  for (const mkv::Partition& one : all) {
    if (one.leader() == all.front().leader()) keys.push_back(one.start() + "!");
  }
  std::printf("  (the node that is killed leads %zu of %zu)\n", keys.size(), all.size());
  store.servers.signal(all.front().leader() - 1, SIGKILL);
  return Load(store.clients, 250, keys.size(),
              [&](Yield& yield, std::uint64_t i) {
                return store.put(yield, i, {keys[i]}, kValueBytes);
              })
      .finish();
}

double measure_restart(PartitionedStore& store) {
  constexpr std::uint32_t kReads = 20;
  store.servers.stop();
  store.servers.start();
  return Load(store.clients, kReads, kReads,
              [&](Yield& yield, std::uint64_t i) {
                return store.get(yield, i, key_of((i + 1) * kKeys / kReads - 1));
              })
      .finish();
}

Idle measure_idle(std::uint64_t partitions, double scale) {
  constexpr std::uint32_t kNodes = 3;
  PartitionedStore store(kNodes, partitions);
  StoreServers& servers = store.servers;
  Idle idle;
  store.clients.pass(2);
  const double seconds = std::max(2.0, 15 * scale);
  const double used = servers.processor_seconds();
  store.clients.pass(seconds);
  idle.processor_percent = 100 * (servers.processor_seconds() - used) / seconds / kNodes;
  idle.memory_mb = servers.memory_mib() * (1 << 20) / 1e6 / kNodes;

  // Enough to fill a segment of the log, whose checkpoint has all groups.
  const std::uint64_t writes = scaled(scale, 30'000);
  const double to_files = servers.io_bytes("wchar");
  const double to_disk = servers.io_bytes("write_bytes");
  Load(store.clients, 1, writes, store.random_puts(kValueBytes)).finish();
  const auto copies = static_cast<double>(writes * kNodes);
  idle.bytes_to_files = (servers.io_bytes("wchar") - to_files) / copies;
  idle.bytes_to_disk = (servers.io_bytes("write_bytes") - to_disk) / copies;

  store.clients.pass(1);
  idle.failover_ms = measure_failover(store);
  servers.start();
  store.clients.pass(3);
  idle.restart_ms = measure_restart(store);
  return idle;
}

void compare_idle(double scale) {
  const std::uint64_t partitions = scaled(scale, 10'000);
  std::printf("Three nodes: 1 partition, %" PRIu64 " partitions, difference or ratio\n",
              partitions);
  const Idle one = measure_idle(1, scale);
  const Idle many = measure_idle(partitions, scale);
  print_difference("idle node: % of a core", one.processor_percent, many.processor_percent);
  print_difference("idle node: MB of memory", one.memory_mb, many.memory_mb);
  print("a write: bytes that a node passes to files", one.bytes_to_files, many.bytes_to_files);
  print("a write: bytes that its kernel sends to the disk", one.bytes_to_disk, many.bytes_to_disk);
  print("restart of all: ms until 20 spread keys are read", one.restart_ms, many.restart_ms);
  print("kill: ms until each partition it led has a write", one.failover_ms, many.failover_ms);
}

double writes_per_second(StoreClients& clients, double scale, const Load::Operation& call) {
  const double seconds = std::max(1.0, 15 * scale);
  Load load(clients, scaled(scale, 1000), Load::kEndless, call);
  clients.pass(seconds / 5);
  load.take();
  const auto begun = Steady::now();
  clients.pass(seconds);
  return static_cast<double>(load.take().size()) / seconds_since(begun);
}

Address find_leader(StoreClients& clients, const StoreServers& servers) {
  for (int attempt = 0; attempt < 300; ++attempt) {
    for (const Address& server : servers.addresses()) {
      etcdserverpb::StatusResponse status;
      const bool answers = status.ParseFromString(
          clients.call(server, "/etcdserverpb.Maintenance/Status", {}).message);
      if (answers && status.leader() != 0 && status.leader() == status.header().member_id())
        return server;
    }
    clients.pass(0.1);
  }
  give_up("the replicas have elected no leader");
}

// Like the clients of partitions, these share connections and send to the leader.
double writes_per_second_of_replica(double scale) {
  const Scratch scratch;
  StoreServers servers(Product::kPlumbd, scratch.path(), 3);
  servers.start();
  StoreClients clients;
  const Address leader = find_leader(clients, servers);
  World& world = clients.world();
  std::deque<http2::Client> connections;
  for (std::size_t i = 0; i < kConnections; ++i) connections.emplace_back(world, leader);
  return writes_per_second(clients, scale, [&](Yield& yield, std::uint64_t i) {
    etcdserverpb::PutRequest put;
    put.set_key(key_of(mix(i) % kKeys));
    put.set_value(random_value(i, kValueBytes));
    return connections[i % kConnections]
        .call(yield, "/etcdserverpb.KV/Put", put.SerializeAsString(),
              {.deadline = world.clock.now() + seconds(10)})
        .status.ok();
  });
}

void compare_flood(double scale) {
  constexpr std::uint64_t kClients = 16;
  const double seconds = std::max(1.0, 10 * scale);
  PartitionedStore store(3, 3);
  const Load::Operation list = store.control_flood();
  Load load(store.clients, kClients, Load::kEndless, store.random_puts(kValueBytes));
  store.clients.pass(seconds);
  const double before = at_part(load.take(), 0.99);
  Load flood(store.clients, kClients, Load::kEndless, list);
  store.clients.pass(seconds);
  std::printf("Three nodes, 16 clients that write, and 16 that call ListPart %.0f times a second\n",
              static_cast<double>(flood.take().size()) / seconds);
  print("p99 ms of a write: without them, with them", before, at_part(load.take(), 0.99));
}

void compare_load(double scale) {
  const auto measure = [scale](std::uint64_t partitions) {
    PartitionedStore store(3, partitions);
    return writes_per_second(store.clients, scale, store.random_puts(kValueBytes));
  };
  const std::uint64_t count = scaled(scale, 1000);
  std::printf("Three nodes, %" PRIu64
              " clients on %zu connections a node: writes a second, ratio\n",
              count, kConnections);
  const double one = measure(1);
  print("plumbd replica --store mvcc, 1 partition", writes_per_second_of_replica(scale), one);
  print(("1 partition, " + std::to_string(count) + " partitions").c_str(), one, measure(count));
  compare_flood(scale);
}

// Of a store with two partitions.
void compare_transaction(PartitionedStore& store, double scale) {
  const auto median = [&](bool in_both) {
    Load load(store.clients, 1, scaled(scale, 2000), [&](Yield& yield, std::uint64_t i) {
      std::vector<Bytes> keys{key_of(i)};
      if (in_both) keys.push_back(key_of(kKeys - 1 - i));
      return store.put(yield, i, keys, kValueBytes);
    });
    load.finish();
    return at_part(load.take(), 0.5);
  };
  print("median ms: a write, a transaction over two partitions", median(false), median(true));
}

void fill(PartitionedStore& store, std::uint64_t mib) {
  const std::uint64_t items = (mib << 20) / kLargeValueBytes;
  Load(store.clients, 4, items / kItemsPerBatch, [&](Yield& yield, std::uint64_t batch) {
    std::vector<Bytes> keys;
    for (std::uint64_t i = 0; i < kItemsPerBatch; ++i)
      keys.push_back(key_of((batch * kItemsPerBatch + i) * kKeys / items) + "+");
    return store.put(yield, batch, keys, kLargeValueBytes);
  }).finish();
}

void compare_changes(double scale) {
  constexpr std::uint64_t kSteadyClients = 16;
  const std::uint64_t mib = scaled(scale, 1024);
  const double seconds = std::max(1.0, 5 * scale);
  std::printf("Four nodes, a partition of %" PRIu64
              " MiB, 16 clients that write: two values, ratio\n",
              mib);
  PartitionedStore store(4, 1);
  mkv::SplitRequest split;
  split.set_id(store.wait_for_leaders().front().id());
  split.add_keys(key_of(kKeys / 2));
  mkv::MergeRequest merge;
  merge.set_id(split.id());
  mkv::MoveRequest move;
  move.set_id(split.id());
  for (const std::uint32_t node : {1, 2, 4}) move.add_nodes(node);

  std::optional<Load> load(std::in_place, store.clients, kSteadyClients, Load::kEndless,
                           store.random_puts(kValueBytes));
  const double empty_split_ms = store.control("Split", split.SerializeAsString());
  load.reset();
  compare_transaction(store, scale);
  store.control("Merge", merge.SerializeAsString());
  fill(store, mib);
  store.clients.pass(seconds);
  load.emplace(store.clients, kSteadyClients, Load::kEndless, store.random_puts(kValueBytes));
  store.clients.pass(seconds);
  const double before = at_part(load->take(), 0.99);
  const auto change = [&](const std::string& method, const Bytes& request) {
    const double ms = store.control(method, request);
    store.clients.pass(1);
    const std::vector<double> during = load->take();
    print(("p99 ms: before, during " + method + " and the second after it").c_str(), before,
          at_part(during, 0.99));
    std::printf("  (it took %.0f ms, and the slowest write %.0f ms)\n", ms, at_part(during, 1));
    return ms;
  };
  print("ms of a split: empty, full", empty_split_ms, change("Split", split.SerializeAsString()));
  change("Merge", merge.SerializeAsString());
  change("Move", move.SerializeAsString());
  std::printf("  writes that failed, or whose outcome is unknown: %" PRIu64 "\n", load->failures());
}

int run(int argc, char** argv) {
  const std::string part = argc > 1 ? argv[1] : "";
  const double scale = argc > 2 ? std::strtod(argv[2], nullptr) : 1;
  const bool is_known = part.empty() || part == "idle" || part == "load" || part == "changes";
  if (argc > 3 || !is_known || !(scale > 0 && scale <= 1)) {
    std::fprintf(stderr, "usage: partitions_bench [idle|load|changes [SCALE]], 0 < SCALE <= 1\n");
    return 2;
  }
  if (part.empty() || part == "idle") compare_idle(scale);
  if (part.empty() || part == "load") compare_load(scale);
  if (part.empty() || part == "changes") compare_changes(scale);
  return 0;
}

}  // namespace
}  // namespace plumbline::bench

int main(int argc, char** argv) { return plumbline::bench::run(argc, argv); }
