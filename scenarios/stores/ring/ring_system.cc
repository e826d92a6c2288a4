#include "scenarios/stores/ring/ring_system.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/host.h"
#include "nodes/replica/defaults.h"
#include "nodes/ring/discovery/node.h"
#include "nodes/ring/http/http.h"
#include "nodes/ring/node.h"
#include "nodes/world/address.h"
#include "nodes/world/log.h"
#include "scenarios/stores/raft/allowances.h"
#include "scenarios/stores/raft/monitor_workload.h"
#include "scenarios/stores/raft/sizes.h"
#include "scenarios/stores/ring/backup_workload.h"
#include "scenarios/stores/ring/duties.h"
#include "scenarios/stores/ring/node_status.h"
#include "scenarios/stores/ring/reasons.h"
#include "scenarios/stores/ring/ring_audit.h"
#include "scenarios/stores/ring/ring_cluster.h"
#include "scenarios/stores/ring/ring_contract.h"
#include "scenarios/stores/ring/ring_operator.h"
#include "scenarios/stores/ring/workloads.h"

namespace plumbline::scenarios {
namespace {

// Flushes, compactions and reads from tables occur in short runs too.
constexpr storage::EngineOptions kSmallEngine{
    .flush_bytes = 8 << 10, .cache_bytes = 16 << 10, .table_bytes = 4 << 10};

// With 32 positions, points collide and keys fall on points.
hash_ring::Position coarse_position(BytesView text) {
  return {hash_ring::position_of(text).first >> 59};
}

// The settings of the scenario, as flags of plumbd.
std::vector<std::string> plumbd_ring_arguments(const ProcessContext& process) {
  const Scenario& scenario = process.scenario;
  const auto discovery = discovery_servers(scenario, process.servers);
  const bool is_discovery = process.node.value <= discovery.size();
  const auto peers = is_discovery ? discovery : ring_servers(scenario, process.servers);
  std::vector<std::string> arguments = {is_discovery ? "discovery" : "ring"};
  const auto add = [&](const char* name, const std::string& value) {
    arguments.insert(arguments.end(), {name, value});
  };
  add("--node", std::to_string(process.node.value));
  add("--data", process.data);
  add("--cluster-id", std::to_string(process.cluster));
  add("--listen", text_of(address_of(process.node, process.servers)));
  for (const Server& peer : peers) {
    const std::string number = std::to_string(peer.node.value);
    add("--peer",
        number + "=" +
            text_of(peer.node == process.node ? process.peers : process.book.at(peer.node)));
    if (peer.node.value <= scenario.cluster.nodes.low) add("--members", number);
  }
  if (!process.plant.empty()) add("--plant", process.plant);
  if (!is_loopback_host(process.peers.host)) arguments.emplace_back("--insecure");
  if (process.trace) arguments.emplace_back("--trace");
  add(is_discovery ? "--api-key" : "--discovery-api-key", kDiscoveryKey);
  if (is_discovery) return arguments;
  for (const Server& server : discovery) add("--discovery", text_of(server.address));
  if (scenario.option("api_key") != 0) add("--api-key", ring_api_key(scenario));
  add("--copies", std::to_string(scenario.option("copies")));
  add("--read-quorum", std::to_string(scenario.option("read_quorum")));
  add("--write-quorum", std::to_string(scenario.option("write_quorum")));
  add("--points", std::to_string(scenario.option("points")));
  add("--tombstone-ttl-ms", std::to_string(scenario.option("tombstone_ttl_ms")));
  if (scenario.option("counter") != 0) add("--merger", "counter");
  return arguments;
}

std::vector<Option> options_of_ring() {
  return {
      {"copies", "nodes that keep each key", 3, {1, 9}},
      {"read_quorum", "copies that a read or write asks for", 2, {1, 9}},
      {"write_quorum", "copies that a write makes before it is confirmed", 2, {1, 9}},
      {"points", "on the ring for each unit of weight", 256, {1, 256}},
      {"discovery", "how many of the first nodes are the discovery; 0: fixed members", 0, {0, 5}},
      {"tombstone_ttl_ms",
       "least time for which a delete is remembered",
       86'400'000,
       {1, 86'400'000}},
      {"counter", "1: values are merged as counters", 0},
      {"weights",
       "in the simulator, the greatest weight; a restart changes a node's weight",
       1,
       {1, 9}},
      {"coarse_hash", "in the simulator, 1: the hash has 32 values", 0},
      {"old_starts",
       "in the simulator, so many starts of each initial node announce protocol 1",
       0,
       {0, 9}},
      {"hints", "in the simulator, 0: only repair completes the copies", 1},
      {"interval_ms",
       "in the simulator, the time between two reports of a node",
       500,
       {10, 10'000}},
      {"http",
       "in the simulator, 1: nodes register for pushes; 2: they also talk by HTTP",
       0,
       {0, 2}},
      {"api_key", "1: the nodes of the ring demand an API key", 0},
      {"timeout_ms", "in the simulator, how long a request waits for a quorum", 3'000, {1, 60'000}},
      {"page_bytes",
       "in the simulator, the size of a page of copies",
       600,
       {1, 1 << 20},
       Range(1, 512)},
      {"hint_bytes",
       "in the simulator, the limit of a node's hints",
       16 << 10,
       {0, 1 << 26},
       Range(0, 2048)},
      {"requests_log2", "in the simulator, a node allows 2^N open requests", 12, {0, 12}},
      {"waiting_bytes_log2", "in the simulator, 2^N bytes may wait for a disk", 26, {0, 26}},
      {"memory_node", "in the simulator, 1: the last initial node has memory storage", 0},
      {"replaces", "in the simulator, 1: the first spare replaces node 1", 0},
      {"deregisters", "in the simulator, 1: a node that is asked to stop deregisters", 0},
      {"audit", "has no effect, because the simulator always checks the invariants", 0},
      {"contract", "1: seeds keep only the quorums and faults that a ring survives", 0}};
}

}  // namespace

replica::ReplicaOptions simulated_discovery_options(const NodeContext& context) {
  replica::ReplicaOptions options = replica::store_defaults();
  options.self = ReplicaId(context.world.self.value);
  for (const Server& server : discovery_servers(context.scenario, context.servers)) {
    options.members.push_back({ReplicaId(server.node.value), server.node});
  }
  options.client_address = context.address();
  options.raft.election_timeout = milliseconds(400);
  options.raft.catch_up_entries = 0;
  options.raft.heartbeat_interval = milliseconds(100);
  options.snapshot_log_entries = 32;
  options.log.segment_bytes = 64 << 10;
  options.log.identity.node = context.world.self;
  return options;
}

ring::Options simulated_ring_options(const NodeContext& context) {
  const auto option = [&](const char* name) {
    return static_cast<std::uint32_t>(context.scenario.option(name));
  };
  const auto member = [&](NodeId node, std::uint32_t restarts) {
    return hash_ring::Member{node, name_of(node), 1 + (node.value + restarts) % option("weights")};
  };
  ring::Options options;
  options.notice = log_notices(context.world);
  options.self = member(context.world.self, context.world.incarnation.value - 1);
  if (option("http") != 0) options.addresses.http = text_of(context.address());
  for (const Server& server : ring_servers(context.scenario, context.servers)) {
    if (server.node.value > context.scenario.cluster.nodes.low) continue;
    options.founders.push_back(member(server.node, 0));
    options.book[server.node].http = text_of(server.address);
  }
  options.copies = option("copies");
  options.quorums = {.read = option("read_quorum"), .write = option("write_quorum")};
  options.points = option("points");
  if (option("coarse_hash") != 0) options.hash = coarse_position;
  if (option("counter") != 0) options.merger = std::make_shared<quorum::CounterMerger>();
  options.timeout = milliseconds(option("timeout_ms"));
  options.tombstone_ttl = milliseconds(option("tombstone_ttl_ms"));
  options.interval = milliseconds(option("interval_ms"));
  options.page_bytes = option("page_bytes");
  options.requests_max = std::size_t{1} << option("requests_log2");
  options.waiting_bytes_max = std::size_t{1} << option("waiting_bytes_log2");
  options.hint_bytes_max = std::uint64_t{option("hints")} * option("hint_bytes");
  const bool is_founder = context.world.self.value <= context.scenario.cluster.nodes.low;
  if (is_founder && context.world.incarnation.value <= option("old_starts")) options.protocol = 1;
  const std::int64_t last_founder = context.scenario.cluster.nodes.low;
  if (option("replaces") != 0 && context.world.self.value == last_founder + 1 &&
      context.world.incarnation.value == 1) {
    options.replaces = options.founders.front().node;
  }
  return options;
}

bool has_memory_storage(NodeId node, const Scenario& scenario) {
  return scenario.option("memory_node") != 0 && node.value == scenario.cluster.nodes.low;
}

std::unique_ptr<Node> make_ring_node(NodeContext context, RingAudit* audit) {
  World& world = context.world;
  std::vector<Address> discovery;
  for (const Server& server : discovery_servers(context.scenario, context.servers)) {
    if (server.node == world.self)
      return discovery::make_node(world, simulated_discovery_options(context), kDiscoveryKey);
    discovery.push_back(server.address);
  }
  const bool by_http = context.scenario.option("http") == 2;
  const std::string key = ring_api_key(context.scenario);
  ring::Parts parts{
      has_memory_storage(world.self, context.scenario)
          ? ring::make_memory_storage()
          : ring::make_disk_storage(world, with_engine_sizes(context.scenario, kSmallEngine)),
      by_http ? ring::make_http_carrier(world, key)
              : std::make_unique<ring::MessageCarrier>(world.transport),
      ring::make_http_controller(world, {.listen = context.address(),
                                         .api_key = key,
                                         .clients_max = static_cast<std::uint64_t>(
                                             context.scenario.cluster.clients_max.low),
                                         .serves_peers = by_http}),
      discovery.empty() ? nullptr
                        : ring::make_http_discovery(world, discovery, "ring", kDiscoveryKey)};
  if (audit != nullptr)
    return audit->make_node(world, simulated_ring_options(context), std::move(parts));
  return std::make_unique<ring::Node>(world, simulated_ring_options(context), std::move(parts));
}

System ring_system() {
  System ring{.name = "ring",
              .make_node = [](NodeContext context) { return make_ring_node(context, nullptr); },
              .has_identity = true};
  ring.description = "independent keys on a hash ring of peers, without a leader";
  // The words are those of ring::Message::Kind, which begins with 1.
  ring.labels["ring"] =
      "{b:|view|report|get|get-no-value|write|write-back|compare|pull|copy|stored|page}, call {a}";
  ring.workloads = {
      {"pairs", "reads, writes and deletes of unique values on a few keys, each at any node",
       make_pair_client},
      {"bulk", "the same for many keys, which it does not read again in the end", make_bulk_client},
      {"routes", "all routes of a node, valid and invalid; in the end each member must serve",
       make_routes_client},
      {"registry", "in the simulator, registers processes and records at the discovery",
       make_registry_client},
      {"one-copy", "like pairs, but a read returns the copy of one node: a control",
       make_one_copy_client},
      {"counter",
       "each client raises its part of a counter, and reads the sum; needs the option counter",
       make_ring_counter_client},
      {"merges",
       "each client writes parts of its own counter, and deletes it; needs the option counter",
       make_merges_client},
      {"copies", "one client that compares the copies of all nodes after the last fault",
       make_copies_client},
      {"unauthorised", "calls the routes and methods of the discovery without its key",
       make_unauthorised_discovery_client},
      ring_backup_workload(),
      monitor_workload()};
  ring.options = options_of_ring();
  add_engine_sizes(ring.options);
  ring.allowances = allowances_of(ring.name);
  ring.reasons = ring_reasons();
  ring.repeats_choices = true;
  ring.duties = ring_duties();
  ring.restorable = restorable_ring();
  ring.keep_contract = keep_ring_contract;
  ring.program = {
      .name = "plumbd", .arguments = plumbd_ring_arguments, .make_observer = make_ring_operator};
  ring.make_cluster = [](const System& self, const Scenario& scenario, sim::Options options) {
    return std::make_unique<WithBackups<RingCluster, check_ring_backups>>(self, scenario,
                                                                          std::move(options));
  };
  return ring;
}

}  // namespace plumbline::scenarios
