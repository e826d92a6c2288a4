#include "scenarios/stores/ring/backup_workload.h"

#include "network/http1/client.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"
#include "nodes/ring/http/http.h"
#include "nodes/ring/node.h"
#include "scenarios/stores/ring/node_status.h"
#include "sim/world.h"

namespace plumbline::scenarios {
namespace {

class RingBackupClient final : public BackupLoop {
 public:
  using BackupLoop::BackupLoop;

 private:
  checker::Outcome write(Yield& yield, const std::string& key) override {
    const nlohmann::json pair{{"key", key}, {"value", encode_base64(key)}};
    const bool is_done = ask(yield, {.method = "POST", .path = "/kv", .body = dump_json(pair)});
    return is_done ? checker::Outcome::kOk : checker::Outcome::kUnknown;
  }

  bool write_and_delete(Yield& yield, const std::string& key) override {
    if (write(yield, key) != checker::Outcome::kOk) return false;
    return ask(yield, {"DELETE", "/kv/" + encode_percent(key)});
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
    download(yield, server, name, ring_headers(context_.scenario));
  }

  bool ask(Yield& yield, http1::Request request) {
    const std::span<const Server> all = ring_servers(context_.scenario, context_.servers);
    request.headers = ring_headers(context_.scenario);
    const Address& server = all[server_ % all.size()].address;
    const bool is_done =
        http1::ask(yield, context_.world, server, request, deadline()).status == 200;
    if (!is_done) ++server_;
    return is_done;
  }

  std::size_t server_ = context_.slot.id;
};

std::unique_ptr<Node> make_restored_node(World& world, const ring::Options& options,
                                         const Address& address) {
  ring::Parts parts{ring::make_memory_storage(),
                    std::make_unique<ring::MessageCarrier>(world.transport),
                    ring::make_http_controller(world, {address}), nullptr};
  return std::make_unique<ring::Node>(world, options, std::move(parts));
}

// Returns what a new ring of these founders serves.
std::optional<BackedUp> restore_ring(const Bytes& file, std::uint32_t founders,
                                     std::uint64_t seed) {
  ring::Options options{.points = 2, .backup = machine::copied(file)};
  for (NodeId node(1); node.value <= founders; node = node.next())
    options.founders.push_back({node, name_of(node)});
  std::optional<BackedUp> served;
  sim::Options settings;
  settings.seed = seed;
  sim::Simulation simulation(settings);
  Address address;
  for (const hash_ring::Member& member : options.founders) {
    options.self = member;
    address = {member.name, SimCluster::kClientPort};
    simulation.add_node(member.node, member.name, [options, address](World& world) {
      return make_restored_node(world, options, address);
    });
  }
  simulation.add_node(NodeId(SimCluster::kFirstClient), "reader", [&](World& world) {
    world.tasks.spawn("read", [&](Yield& yield) {
      while (!served) {
        world.tasks.sleep_until(yield, world.clock.now() + seconds(1));
        served = read_archive(yield, world, address, "ring", sizeof(std::int64_t));
      }
    });
    return std::make_unique<Node>();
  });
  for (const NodeId node : simulation.nodes()) simulation.start(node);
  simulation.run_until([&] { return served.has_value(); }, simulation.now() + seconds(30));
  return served;
}

}  // namespace

Workload ring_backup_workload() {
  return {kBackupWorkload,
          "writes and deletes new keys, and downloads backups, which the simulator restores",
          [](ClientContext context) { return std::make_unique<RingBackupClient>(context); }};
}

// One file is restored to more nodes than a key has copies.
std::optional<Violation> check_ring_backups(SimCluster& cluster) {
  const std::map<std::string, Bytes> files = downloads_of(cluster);
  std::uint64_t seed = cluster.random().bits(Key("backup.restore"));
  for (const auto& [name, file] : files) {
    const std::uint32_t founders = name == files.rbegin()->first ? 4 : 1;
    const auto served = restore_ring(file, founders, seed++);
    if (!served) return refuse_backup(cluster, name, "its nodes do not answer");
    if (auto wrong = check_backup(cluster, name, *served)) return wrong;
  }
  return std::nullopt;
}

Restorable restorable_ring() {
  const auto back_up = [](Yield& yield, World& world, const Scenario& scenario,
                          const Address& server) -> std::optional<Bytes> {
    for (std::uint32_t node = 1; node <= scenario.option("discovery"); ++node) {
      if (server.host == name_of(NodeId(node))) return std::nullopt;
    }
    return fetch_backup(yield, world, server, ring_headers(scenario));
  };
  const auto describe = [](Yield& yield, World& world, const Scenario& scenario,
                           const Address& server) {
    return describe_values(
        read_archive(yield, world, server, "ring", sizeof(std::int64_t), ring_headers(scenario)));
  };
  const auto restore = [](NodeContext context, const Bytes& file) {
    ring::Options options{.points = 2, .backup = machine::copied(file)};
    options.self = {context.world.self, name_of(context.world.self)};
    options.founders = {options.self};
    if (context.scenario.option("counter") != 0)
      options.merger = std::make_shared<quorum::CounterMerger>();
    return make_restored_node(context.world, options, context.address());
  };
  const auto goes_on = [](const Scenario&, const std::string& workload) {
    return workload == "pairs" || workload == "bulk" || workload == "counter";
  };
  return {back_up, describe, restore, goes_on};
}

}  // namespace plumbline::scenarios
