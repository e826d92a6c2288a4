// What three real processes do with syncs on, beside what the same disk does alone in the same run:
//
//   raft_bench                   puts a second at 1, 16, 100 and 1,000 clients
//   raft_bench --steady MINUTES  steady writes under a bounded log; half-way an empty fourth node
//                                joins. Prints, every tenth of the time, the longest log and the
//                                memory of each node, and the writes' latency; and the latency
//                                while the node caught up beside the one right before.
//   raft_bench --steady MINUTES mvcc
//                                the same for that kind of store, compacted every tenth of the time
//
// Nothing is judged here. The core alone is raft_core_bench.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "network/etcd/messages.pb.h"
#include "network/http2/client.h"
#include "nodes/client/admin.h"
#include "nodes/client/kv_client.h"
#include "nodes/fiber/fiber.h"
#include "nodes/log/log_format.h"
#include "nodes/world/address.h"
#include "scenarios/processes/store_process.h"
#include "tests/bench/load.h"
#include "tests/bench/measure.h"
#include "tests/scenarios/processes/replica_flags.h"

namespace plumbline::bench {
namespace {

constexpr std::size_t kBlockBytes = 4096;
constexpr std::uint32_t kMembers = 3;

struct Puts {
  std::uint32_t clients;
  std::uint64_t keys;  // of each client
  std::size_t value_bytes;
};
constexpr std::size_t kValueBytes = 256;

// Writes of 4 KiB into reserved space, each synced, one after the other.
double raw_syncs_per_second(const std::string& directory, double seconds) {
  const std::string path = directory + "/raw";
  const int file = ::open(path.c_str(), O_CREAT | O_RDWR, 0600);
  if (file < 0 || ::posix_fallocate(file, 0, 64 << 20) != 0) give_up("cannot write " + path);
  const std::string block(kBlockBytes, 'x');
  const auto begun = Steady::now();
  std::uint64_t done = 0;
  while (seconds_since(begun) < seconds) {
    const auto at = static_cast<off_t>(done % 16384 * kBlockBytes);
    if (::pwrite(file, block.data(), block.size(), at) < 0 || ::fdatasync(file) != 0) {
      give_up("cannot write " + path);
    }
    ++done;
  }
  ::close(file);
  ::unlink(path.c_str());
  return static_cast<double>(done) / seconds_since(begun);
}

struct Group {
  Group(StoreClients& own_clients, const std::string& directory, std::uint32_t nodes,
        std::vector<std::string> extra)
      : clients(own_clients), extra_flags(std::move(extra)) {
    for (std::uint32_t i = 1; i <= nodes; ++i) {
      const std::string log = directory + "/n" + std::to_string(i) + ".log";
      processes.push_back(std::make_unique<harness::StoreProcess>(
          harness::StoreProcess::Options{NodeId(i), PLUMBD, log}));
      servers.push_back({NodeId(i), processes.back()->clients_address()});
    }
  }

  void start(std::uint32_t node, std::vector<std::string> flags) {
    harness::StoreProcess& process = *processes.at(node - 1);
    for (const auto& peer : processes) {
      flags.push_back("--peer");
      flags.push_back(std::to_string(peer->node().value) + "=" +
                      text_of(peer->peers_address()));
    }
    flags.insert(flags.end(), {"--cluster-id", "7"});
    for (std::uint32_t i = 1; i <= kMembers; ++i) {
      flags.insert(flags.end(), {"--members", std::to_string(i)});
    }
    flags.insert(flags.end(), extra_flags.begin(), extra_flags.end());
    harness::set_replica_flags(process, std::move(flags));
    if (const Status started = process.start(); !started) give_up(started.error().message());
    // Nothing of this process's own happens meanwhile that would have the loop ask.
    const auto begun = Steady::now();
    while (process.is_up() && !process.is_ready() && seconds_since(begun) < 20) {
      clients.pass(0.01);
    }
    if (!process.is_ready()) give_up("node " + std::to_string(node) + " does not start");
  }

  StoreClients& clients;
  std::vector<std::string> extra_flags;
  std::vector<std::unique_ptr<harness::StoreProcess>> processes;
  std::vector<client::Server> servers;
};

Load start_puts(const Group& group, Puts puts) {
  client::Options options;
  options.servers = group.servers;
  options.servers.resize(kMembers);
  const auto make = [&world = group.clients.world(), options, puts](std::size_t number) {
    const auto client = std::make_shared<client::KvClient>(world, options);
    const std::string value(puts.value_bytes, 'v');
    return [=, &world, i = std::uint64_t{0}](Yield& yield, std::uint64_t) mutable {
      const std::string key = "k" + std::to_string(number) + "-" + std::to_string(i++ % puts.keys);
      const client::Outcome put = client->put(yield, key, value, world.clock.now() + seconds(10));
      return put.fate == client::Fate::kOk;
    };
  };
  return {group.clients, puts.clients, Load::kEndless, make, Load::OnFailure::kSkip};
}

void throughput() {
  std::printf("puts of %zu bytes through three processes of this machine, syncs on\n", kValueBytes);
  std::printf("%8s %12s %10s %10s %14s %8s\n", "clients", "puts/s", "p50 ms", "p99 ms",
              "4 KiB syncs/s", "ratio");
  for (const std::uint32_t clients : {1u, 16u, 100u, 1000u}) {
    const Scratch scratch;
    const double raw = raw_syncs_per_second(scratch.path(), 1);
    StoreClients world;
    Group group(world, scratch.path(), kMembers, {});
    for (std::uint32_t i = 1; i <= kMembers; ++i) group.start(i, {});
    Load load = start_puts(group, {clients, 64, kValueBytes});
    world.pass(2);
    load.take();
    const auto begun = Steady::now();
    world.pass(5);
    const std::vector<double> puts = load.take();
    const double rate = static_cast<double>(puts.size()) / seconds_since(begun);
    std::printf("%8u %12.0f %10.2f %10.2f %14.0f %8.2f\n", clients, rate, at_part(puts, 0.5),
                at_part(puts, 0.99), raw, rate / raw);
    std::fflush(stdout);
  }
}

// The reserve is room for a log that has filled its disk, and no part of it.
std::uint64_t bytes_of_log(const std::string& directory) {
  std::error_code gone;
  const std::uintmax_t reserve =
      std::filesystem::file_size(directory + "/" + std::string(log::kReserveName), gone);
  const std::uint64_t all = disk_bytes(directory);
  return gone ? all : all - std::min<std::uint64_t>(all, reserve);
}

// Steady writes whose log is bounded, and what they cost the nodes.
class SteadyRun {
 public:
  static constexpr Puts kPuts = {.clients = 16, .keys = 512, .value_bytes = 4096};

  SteadyRun(const std::string& directory, const std::string& store)
      : directory_(directory),
        keeps_versions_(store == "mvcc"),
        group_(clients_, directory, kMembers + 1, {"--log-mib-max", "64", "--store", store}) {
    for (std::uint32_t i = 1; i <= kMembers; ++i) group_.start(i, {});
  }

  void run(double minutes);

 private:
  void pass_watching(double seconds);
  void print_nodes();
  void compact(Yield& yield);
  void join(Load& load);
  void catch_up(Yield& yield, NodeId node);
  std::string own(std::size_t process) const {
    return directory_ + "/n" + std::to_string(group_.processes[process]->node().value);
  }

  std::string directory_;
  bool keeps_versions_;  // until they are compacted
  StoreClients clients_;
  Group group_;
  std::vector<std::uint64_t> longest_ = std::vector<std::uint64_t>(kMembers + 1);
  bool by_snapshot_ = false;
  bool caught_up_ = false;
};

void SteadyRun::run(double minutes) {
  std::printf("%u clients put values of %zu bytes, %.0f MiB of them; the log's bound is 64 MiB\n",
              kPuts.clients, kPuts.value_bytes,
              mib(kPuts.clients * kPuts.keys * kPuts.value_bytes));
  Load load = start_puts(group_, kPuts);
  for (int tenth = 1; tenth <= 10; ++tenth) {
    pass_watching(minutes * 6);
    const std::vector<double> puts = load.take();
    std::printf("%3d %%: %zu puts, p50 %.2f ms, p99 %.2f ms\n", tenth * 10, puts.size(),
                at_part(puts, 0.5), at_part(puts, 0.99));
    print_nodes();
    if (keeps_versions_) {
      clients_.world().tasks.spawn("compact", [this](Yield& yield) { compact(yield); });
    }
    if (tenth == 5) join(load);
  }
}

// Up to the present revision.
void SteadyRun::compact(Yield& yield) {
  http2::Client client(clients_.world(), group_.servers[0].address);
  etcdserverpb::RangeRequest count;
  count.set_key("k");
  count.set_count_only(true);
  etcdserverpb::RangeResponse counted;
  counted.ParseFromString(
      client.call(yield, "/etcdserverpb.KV/Range", count.SerializeAsString()).message);
  etcdserverpb::CompactionRequest request;
  request.set_revision(counted.header().revision());
  const http2::GrpcStatus status =
      client.call(yield, "/etcdserverpb.KV/Compact", request.SerializeAsString()).status;
  if (!status.ok()) give_up("the store is not compacted: " + status.message);
}

void SteadyRun::pass_watching(double seconds) {
  const auto begun = Steady::now();
  while (seconds_since(begun) < seconds) {
    clients_.pass(0.1);
    for (std::size_t i = 0; i < longest_.size(); ++i) {
      longest_[i] = std::max(longest_[i], bytes_of_log(own(i) + "/store/log"));
    }
  }
}

void SteadyRun::print_nodes() {
  for (std::size_t i = 0; i < longest_.size(); ++i) {
    const pid_t process = group_.processes[i]->process();
    if (process == 0) continue;
    std::printf("  n%zu: longest log %.1f MiB, all files now %.1f MiB, memory %.1f MiB\n", i + 1,
                mib(longest_[i]), mib(disk_bytes(own(i))), memory_mib(process, "VmRSS"));
    longest_[i] = 0;
  }
  std::fflush(stdout);
}

void SteadyRun::join(Load& load) {
  constexpr std::uint32_t kJoiner = kMembers + 1;
  clients_.pass(5);
  const std::vector<double> before = load.take();
  group_.start(kJoiner, {"--join", "--replica", std::to_string(kJoiner)});
  load.take();
  const auto begun = Steady::now();
  clients_.world().tasks.spawn("admin", [this](Yield& yield) { catch_up(yield, NodeId(kJoiner)); });
  clients_.wait_until(
      "catching up", [this] { return caught_up_; }, seconds(120));
  const double took = seconds_since(begun);
  const std::vector<double> during = load.take();
  std::printf("an empty node caught up %s in %.2f s\n",
              by_snapshot_ ? "by snapshot" : "by the log alone", took);
  std::printf("  puts in the 5 s before: %zu, p50 %.2f ms, p99 %.2f ms\n", before.size(),
              at_part(before, 0.5), at_part(before, 0.99));
  std::printf("  puts meanwhile: %zu, p50 %.2f ms, p99 %.2f ms\n", during.size(),
              at_part(during, 0.5), at_part(during, 0.99));
}

// The leader takes the node in; how far it has come is asked of the node itself.
void SteadyRun::catch_up(Yield& yield, NodeId node) {
  World& world = clients_.world();
  client::Options options;
  options.servers = group_.servers;
  options.servers.resize(kMembers);
  client::Admin admin(world, options);
  client::MemberChange change;
  change.kind = client::MemberChange::Kind::kAddVoter;
  change.replica = ReplicaId(node.value);
  change.node = node;
  const client::MemberChanges changes{.changes = {change}};
  const auto added = admin.change_members(yield, changes, world.clock.now() + seconds(60));
  if (added.fate != client::Fate::kOk) give_up("the node is not taken in: " + added.detail);
  while (!caught_up_) {
    const Instant limit = world.clock.now() + seconds(2);
    const auto other = admin.status(yield, group_.servers[0], limit);
    const auto own = admin.status(yield, group_.servers[node.value - 1], limit);
    caught_up_ = other && own && own->applied() + 1000 >= other->commit();
    by_snapshot_ = own && own->first_index() > 1;
    world.tasks.sleep_until(yield, world.clock.now() + milliseconds(20));
  }
}

int run(int argc, char** argv) {
  if (argc == 1) {
    throughput();
    return 0;
  }
  const std::string store = argc == 4 ? argv[3] : "map";
  if (argc >= 3 && std::strcmp(argv[1], "--steady") == 0 && (store == "map" || store == "mvcc")) {
    const Scratch scratch;
    SteadyRun(scratch.path(), store).run(std::stod(argv[2]));
    return 0;
  }
  std::fprintf(stderr, "usage: raft_bench [--steady MINUTES [map | mvcc]]\n");
  return 2;
}

}  // namespace
}  // namespace plumbline::bench

int main(int argc, char** argv) { return plumbline::bench::run(argc, argv); }
