#include "scenarios/stores/controller/controller_system.h"

#include <algorithm>
#include <array>
#include <functional>
#include <memory>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/controller/node.h"
#include "scenarios/stores/controller/api/client.h"
#include "scenarios/stores/controller/api/operations.h"
#include "scenarios/stores/controller/api/restored_store.h"
#include "scenarios/stores/controller/backup_workload.h"
#include "scenarios/stores/controller/duties.h"
#include "scenarios/stores/controller/own_token.h"
#include "scenarios/stores/controller/reasons.h"
#include "scenarios/stores/controller/workloads.h"
#include "scenarios/stores/raft/monitor_workload.h"
#include "scenarios/stores/raft/raft_cluster.h"
#include "scenarios/stores/raft/replica_system.h"
#include "scenarios/stores/raft/sizes.h"

namespace plumbline::scenarios {
namespace {

// A program may build a scenario that has only the options of an earlier version.
std::int64_t option_or_zero(const Scenario& scenario, const char* name) {
  return scenario.options.contains(name) ? scenario.option(name) : 0;
}

std::unique_ptr<replica::Replica> make_member(const Scenario& scenario, World& world,
                                              replica::ReplicaOptions replica) {
  return std::make_unique<controller::Node>(world, std::move(replica),
                                            simulated_controller_options(scenario));
}

class AuditedCluster : public RaftCluster {
 public:
  AuditedCluster(const System& self, const Scenario& drawn, sim::Options options)
      : RaftCluster(self, drawn, std::move(options),
                    std::bind_front(make_member, std::cref(drawn))) {
    if (std::ranges::count(drawn.workloads, std::string(api::kWorkload), &WorkloadSpec::kind) > 0)
      audit_.emplace(simulation(), drawn, recorder(), simulated_controller_options(drawn));
  }

  void after_event(NodeId node) override {
    RaftCluster::after_event(node);
    const bool is_store = node && node.value <= nodes().size();
    if (audit_ && is_store && replica_on(node) != nullptr) audit_->observe(node, *replica_on(node));
  }

  void at_end() override {
    RaftCluster::at_end();
    if (!audit_ || !audit_->backup || violation() || recorder().objection()) return;
    if (auto problem = api::check_restored_store(*audit_, random().bits(Key("api.restore"))))
      recorder().object("backup", *std::move(problem));
  }

 private:
  std::string operator_token() const override { return admin_secret(scenario()); }

  // The database is the snapshot. Runs without an audit may be stored ones, which stay as they are.
  sim::Area area_of(Structure where) const override {
    if (!audit_ || where != Structure::kSnapshot) return RaftCluster::area_of(where);
    return {.prefix = std::string(controller::Node::kDirectory) + "/"};
  }
  bool has_any(NodeId node, Structure where) const override {
    return audit_ || RaftCluster::has_any(node, where);
  }

  std::optional<api::Audit> audit_;
};

// The next expiry is left out, because a member may keep that of a key which has been replaced.
std::vector<MemoryPart> describe_memory(const Node& node) {
  const namespaces::Summary& summary = static_cast<const controller::Node&>(node).summary();
  std::string tokens;
  for (const auto& [name, token] : summary.rights->tokens())
    tokens += name + " " + to_hex(token.digest) + dump_json(api::rights_to_json(token)) + "\n";
  std::string addresses;
  for (const auto& [member, address] : *summary.addresses)
    addresses += std::to_string(member.value) + " " + address + "\n";
  const Duration oldest = summary.oldest_change.value_or(nanoseconds(-1));
  return {{"tokens", tokens},
          {"addresses", addresses},
          {"clock of TTLs", std::to_string(summary.clock.ns)},
          {"forgotten revision", std::to_string(summary.forgotten.value)},
          {"oldest change", std::to_string(oldest.ns)}};
}

// A history has one model, so a run has only one of these.
constexpr std::array kAnyWorkloads = {
    make_value_client, make_versions_client,  make_batch_client,
    make_cache_client, make_hand_over_client, make_crash_client,
    make_ttl_client,   make_increment_client, make_fenced_lock_client};

std::unique_ptr<Node> make_any_client(ClientContext context) {
  return kAnyWorkloads.at(static_cast<std::size_t>(context.scenario.option("any")))(context);
}

void add_strict_rules(System& controller) {
  controller.reasons = controller_reasons();
  controller.repeats_choices = true;
  controller.served_by_any_node = {"value", "batch", "crash",     "ttl", "counter",
                                   "lock",  "cache", "hand-over", "any"};
  controller.duties = controller_duties();
}

}  // namespace

controller::Options simulated_controller_options(const Scenario& scenario) {
  controller::Options options{admin_secret(scenario), {api::kListedOrigin}};
  const std::int64_t scale = std::int64_t{1} << option_or_zero(scenario, "size_doublings");
  const auto scaled = [&](std::int64_t bytes) { return static_cast<std::size_t>(bytes * scale); };
  if (scenario.option("short_history") != 0) options.history_bytes = scaled(2 << 10);
  if (scenario.option("small_buffers") != 0) {
    options.shared_event_bytes = scaled(512);
    options.page_bytes = scaled(256);
  }
  if (const auto age = option_or_zero(scenario, "history_ms"))
    options.history_age = milliseconds(age);
  take_size(scenario, "streams_max", options.streams_max);
  return options;
}

System controller_system() {
  System controller = replica_system("controller", {}, {"--store", "controller"});
  controller.make_cluster = [](const System& self, const Scenario& scenario, sim::Options options) {
    return std::make_unique<WithBackups<AuditedCluster, check_controller_backups>>(
        self, scenario, std::move(options));
  };
  controller.description = "typed settings over HTTP, streamed to the caches of clients";
  controller.memory = describe_memory;
  add_strict_rules(controller);
  controller.restorable = restorable_controller();
  controller.workloads = {
      {"value", "reads, writes and deletes of single keys with all types and awkward names",
       make_value_client},
      {"versions", "writes and restores of old versions, which long polls follow",
       make_versions_client},
      {"batch", "writes of several keys at once, while lists and caches show all keys",
       make_batch_client},
      {"cache", "clients read their copies of one namespace and get callbacks, while all write",
       make_cache_client},
      {"hand-over", "one client writes a result and then a flag; others read the flag first",
       make_hand_over_client},
      {"crash", "each client saves its progress, and reads it after a restart", make_crash_client},
      {"ttl",
       "keys expire while clients write them again, with and without a TTL; it waits for the last, "
       "so it needs quiet_ms 30000",
       make_ttl_client},
      {"counter", "one counter, raised by increment and by compare-and-swap",
       make_increment_client},
      {"get-put-counter", "a counter by a read and a write, which loses updates",
       make_get_put_counter_client},
      {"lock", "a lock with a TTL, whose fencing token protects a resource",
       make_fenced_lock_client},
      {"exists-put-lock", "a lock by a read and a write, which two clients can hold",
       make_exists_put_lock_client},
      {"rights", "tokens are used in other namespaces and after their revocation",
       make_rights_client},
      {"unauthorised",
       "makes each request without a token, with a revoked one, and in the session of another",
       make_unauthorised_http_client},
      controller_backup_workload(),
      monitor_workload(),
      {api::kWorkload, "in the simulator: all requests with drawn tokens, judged by a model",
       api::make_client},
      {"any", "the workload that the option any selects", make_any_client},
  };
  controller.options = {
      {.name = "tokens", .description = "in the simulator, 1: each request needs a token"},
      {.name = "short_history",
       .description = "in the simulator, 1: the history has 2 KiB, so streams are often reset"},
      {.name = "small_buffers",
       .description = "in the simulator, 1: streams soon skip values, and lists have many pages"},
      {"size_doublings",
       "doubles the sizes of short_history and small_buffers this often",
       0,
       {0, 10}},
      {"history_ms", "in the simulator, the age limit of the history; 0: a day", 0, {0, 600'000}},
      {"streams_max",
       "in the simulator, the limit of a member's streams; 0: default",
       0,
       {0, 5000}},
      {"grpc", "1: half of the plain reads and writes use gRPC"},
      {"any",
       "from 0: value, versions, batch, cache, hand-over, crash, ttl, counter, lock",
       0,
       {0, std::ssize(kAnyWorkloads) - 1}},
  };
  controller.options.push_back(upgrade_option());
  return controller;
}

}  // namespace plumbline::scenarios
