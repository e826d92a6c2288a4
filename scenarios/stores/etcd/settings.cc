#include "scenarios/stores/etcd/settings.h"

#include "scenarios/stores/etcd/compared_cluster.h"
#include "scenarios/stores/etcd/workloads/members_workload.h"
#include "scenarios/stores/raft/sizes.h"

namespace plumbline::scenarios {
namespace {

// Flushes, compactions and reads from tables occur in short runs too.
constexpr storage::EngineOptions kSmallEngine{
    .flush_bytes = 16 << 10, .cache_bytes = 64 << 10, .table_bytes = 8 << 10};
// Slow watchers need the history, and a response ends before many events are in it.
constexpr watch::Watches::Options kSmallWatches{.shared_bytes = 8 << 10, .response_bytes = 4 << 10};

// Leases of 4 s get checkpoints, and shorter ones do not.
constexpr Duration kShortCheckpointInterval = milliseconds(500);

}  // namespace

std::vector<Option> protocol_and_limit_options() {
  return {
      {.name = "gateway",
       .description = "1: about half of the clients use the JSON gateway in place of gRPC",
       .value = 0},
      {.name = "limits",
       .description = "in the simulator, 1: the limits of requests and watches, the cache and the "
                      "interval of progress reports are small; 2: so is the memory of a response",
       .value = 0,
       .allowed = {0, 2}},
      {.name = "quota_kib",
       .description = "in the simulator, unless 0: the size at which a member raises NOSPACE. The "
                      "workload alarms then frees space and clears the alarm",
       .value = 0,
       .allowed = {0, 1 << 20}},
      {.name = "auto_compaction",
       .description = "in the simulator, 1: the leader keeps two seconds of history; 2: it keeps "
                      "20 revisions",
       .value = 0,
       .allowed = {0, 2}},
      {.name = "key_index",
       .description =
           "in the simulator, the memory for the key index. 0: as in plumbd; 1: from 2 to "
           "32 KiB; 2: none",
       .value = 0,
       .allowed = {0, 2}},
      size_option("key_index_bytes", "the memory for the key index", {256, 16 << 10}),
      size_option("slice_records", "the records in a slice of a large command", {1, 32}),
      size_option("large_commit_bytes", "the size at which a command spills to the disk",
                  {64, 4 << 10}),
      size_option("watch_shared_bytes", "the memory for the events of all watchers", {1, 4 << 10}),
      size_option("watch_response_bytes", "the events in one response", {1, 1 << 10}),
  };
}

etcd::Options with_drawn_limits(const Scenario& scenario, etcd::Options options) {
  etcd::MaintenanceOptions& maintenance = options.maintenance;
  maintenance.quota_bytes = static_cast<std::uint64_t>(scenario.option("quota_kib")) << 10;
  maintenance.compact_revisions_every = milliseconds(700);
  if (scenario.option("auto_compaction") == 1) maintenance.history_age = seconds(2);
  if (scenario.option("auto_compaction") == 2) maintenance.history_revisions = 20;

  if (scenario.option("limits") == 0) return options;
  options.requests = {.txn_operations = 16, .bytes = 8 << 10};
  options.watches = {.shared_bytes = 512, .response_bytes = 256, .stream_bytes = 2 << 10};
  options.progress_interval = milliseconds(250);
  if (options.engine) options.engine->cache_bytes = 4 << 10;

  if (scenario.option("limits") == 1) return options;
  maintenance.response_bytes = 8 << 10;
  options.requests.response_bytes = 4 << 10;
  return options;
}

etcd::Options simulated_mvcc_options(const Scenario& scenario, World& world) {
  etcd::Options options{.engine = kSmallEngine, .watches = kSmallWatches};
  take_size(scenario, "slice_records", options.slicing.records);
  if (const std::int64_t pause = scenario.option("slices"); pause != 0) {
    options.slicing = {.records = 32, .pause = milliseconds(pause), .large_commit_bytes = 2 << 10};
    options.engine->flush_bytes = 4 << 10;  // parts of a command reach the tables
  }
  if (scenario.option("engine") == 0) options.engine.reset();
  // Members differ, so some have an index while others search their records.
  if (scenario.option("key_index") == 1)
    options.key_index_bytes = 2048U << (world.self.value % 3 * 2);
  if (scenario.option("key_index") == 2) options.key_index_bytes = 0;
  if (options.engine) options.engine = with_engine_sizes(scenario, *options.engine);
  take_size(scenario, "key_index_bytes", options.key_index_bytes);
  take_size(scenario, "large_commit_bytes", options.slicing.large_commit_bytes);
  take_size(scenario, "watch_shared_bytes", options.watches.shared_bytes);
  take_size(scenario, "watch_response_bytes", options.watches.response_bytes);
  options.members = member_options(scenario);
  options.maintenance = maintenance_of(scenario);
  options.accounts = simulated_accounts(scenario, world);
  // A checkpoint of a forged lease would change the digest of only one member.
  if (scenario.option("forgery") == 0) options.lease_checkpoint_interval = kShortCheckpointInterval;
  return with_drawn_limits(scenario, options);
}

}  // namespace plumbline::scenarios
