#include "scenarios/stores/partition/backup_workload.h"

#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "nodes/partition/client/backup.h"
#include "nodes/partition/node.h"
#include "nodes/partition/restore.h"
#include "nodes/storage/states.h"
#include "scenarios/stores/partition/workloads.h"

namespace plumbline::scenarios {
namespace {

// Only the policy raft has transactions across partitions.
bool writes_siblings(const Scenario& scenario) { return scenario.option("policy") == 0; }

http1::Headers admin_headers(const Scenario& scenario) {
  return {{"authorization", "Bearer " + token_of(scenario)}};
}

class PartitionBackupClient final : public BackupLoop {
 public:
  explicit PartitionBackupClient(ClientContext context)
      : BackupLoop(context), store_(context.world, client_options(context)) {}

 private:
  checker::Outcome write(Yield& yield, const std::string& key) override {
    mkv::UpsertRequest request;
    for (const std::string& name : {key, kSiblingPrefix + key}) {
      mkv::Item& item = *request.add_items();
      item.set_key(name);
      item.set_value(key);
      if (!writes_siblings(context_.scenario)) break;
    }
    const partition::Outcome outcome = store_.upsert(yield, request, deadline());
    const bool is_done = outcome.fate == partition::Outcome::Fate::kAnswered &&
                         outcome.response.status() == mkv::SUCCESS;
    return is_done ? checker::Outcome::kOk : checker::Outcome::kUnknown;
  }

  bool write_and_delete(Yield& yield, const std::string& key) override {
    if (write(yield, key) != checker::Outcome::kOk) return false;
    mkv::RemoveRequest request;
    request.set_key(key);
    const partition::Outcome outcome = store_.remove(yield, request, deadline());
    return outcome.fate == partition::Outcome::Fate::kAnswered &&
           outcome.response.status() == mkv::SUCCESS;
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
    if (backups_++ % 2 == 0) return download(yield, server, name, admin_headers(context_.scenario));
    partition::Client node(context_.world,
                           {.servers = {server.address}, .token = token_of(context_.scenario)});
    const Instant limit = deadline();
    for (const mkv::Partition& one : node.list(yield, limit)) {
      mkv::SnapshotRequest request;
      request.set_id(one.id());
      request.set_path(name + "-" + std::to_string(one.id()));
      node.control(yield, "Snapshot", request.SerializeAsString(), limit);
    }
  }

  partition::Client store_;
  std::uint64_t backups_ = 0;
};

// The rows that `plumbctl` would write into a store. REQUIRES: the audit has found the snapshot
// complete.
BackedUp read_export(Disk& disk, const std::string& name) {
  const std::string folder = std::string(partition::kExportsFolder) + "/" + name + "/";
  const auto manifest =
      partition::parse_manifest(*storage::read_file(disk, folder + partition::kManifestFile));
  BackedUp found{.values = {}, .start = manifest->start, .end = manifest->end};
  std::istringstream rows(*storage::read_file(disk, folder + partition::kRowsFile));
  for (std::string line; std::getline(rows, line);) {
    if (const auto row = partition::parse_row(line)) found.values[row->key()] = row->value();
  }
  return found;
}

std::optional<BackedUp> scan_restored(Yield& yield, World& world, const Address& server) {
  partition::Client store(world, {.servers = {server}});
  const Instant deadline = world.clock.now() + seconds(10);
  BackedUp found;
  mkv::ScanRequest request;
  request.set_max_count(1000);
  do {
    const partition::Outcome page = store.scan(yield, request, deadline);
    if (page.response.status() != mkv::SUCCESS) return std::nullopt;
    for (const mkv::Row& row : page.response.rows()) found.values[row.key()] = row.value();
    request.set_start(page.response.next());
  } while (!request.start().empty());
  return found;
}

// A removed range keeps its values, but only a backup shows them.
std::optional<BackedUp> read_restored(bool has_siblings, Yield& yield, World& world,
                                      const Address& server) {
  constexpr std::size_t kRowHeadBytes = 16;
  partition::Client store(world, {.servers = {server}});
  const Instant deadline = world.clock.now() + seconds(10);
  const std::size_t ranges = store.list_ranges(yield, deadline).size();
  auto found = store.list(yield, deadline).size() == ranges
                   ? scan_restored(yield, world, server)
                   : read_archive(yield, world, server, "partition", kRowHeadBytes);
  if (found) found->has_siblings = has_siblings;
  return found;
}

// Rows that expire are left out, because the clocks of two stores differ.
std::optional<Bytes> describe_partitions(Yield& yield, World& world, const Scenario& scenario,
                                         const Address& server) {
  partition::Client store(world, {.servers = {server}, .token = token_of(scenario)});
  const Instant deadline = world.clock.now() + seconds(10);
  Bytes text;
  for (const mkv::Partition& one : store.list_ranges(yield, deadline)) {
    text += "partition " + std::to_string(one.id()) + " from " + one.start() + " to " + one.end() +
            ", " + mkv::Policy_Name(one.policy());
    for (const std::string& stage : one.stages()) text += ", " + stage;
    // The backup of a store without a planner pins all ranges.
    text += one.pin() == mkv::FREE || scenario.option("planner") == 0 ? "\n" : ", pinned\n";
    mkv::ScanRequest request;
    request.set_start(one.start());
    request.set_end(one.end());
    request.set_max_count(1000);
    for (bool has_more = one.id() != 0; has_more; has_more = !request.start().empty()) {
      const partition::Outcome page = store.scan(yield, request, deadline);
      if (page.fate != partition::Outcome::Fate::kAnswered ||
          page.response.status() != mkv::SUCCESS)
        return std::nullopt;
      for (const mkv::Row& row : page.response.rows()) {
        if (row.expires() == 0)
          text += row.key() + " at " + std::to_string(row.etag()) + " = " + row.value() + "\n";
      }
      request.set_start(page.response.next());
    }
  }
  return text.empty() ? std::nullopt : std::optional(text);
}

Restoring restoring_of_partitions(const Scenario& scenario) {
  partition::Options store;
  store.stage_kinds[kSlowStage] = [](std::string_view) {
    return Result<pipeline::Stage>([](Yield&, mkv::Operation&) { return Status(); });
  };
  if (scenario.option("store") == 0) store.make_store = state_store::make_memory_store;
  const auto restore = [store](World& world, const replica::ReplicaOptions& options,
                               machine::Snapshot& file) -> Result<Revision> {
    if (const auto keys = partition::restore_store(world, options, store, file); !keys)
      return keys.error();
    return Revision();
  };
  const auto make_node = [store](World& world, replica::ReplicaOptions options) {
    options.nodes = [] { return std::map<NodeId, replica::NodeAddresses>(); };
    return std::make_unique<partition::Node>(world, std::move(options), store);
  };
  return {1, restore, make_node, std::bind_front(read_restored, writes_siblings(scenario)),
          /*has_revision=*/false};
}

}  // namespace

Workload partition_backup_workload() {
  return {
      kBackupWorkload,
      "writes new keys, and asks any node for snapshots and backups, which the simulator checks",
      [](ClientContext context) { return std::make_unique<PartitionBackupClient>(context); }};
}

std::optional<Violation> check_partition_backups(SimCluster& cluster) {
  for (const NodeId node : cluster.nodes()) {
    const auto disk = cluster.simulation().current_image(node);
    const auto names = disk->list(Yield::never(), partition::kExportsFolder);
    if (!names) continue;
    for (const std::string& name : *names) {
      if (auto lacking = check_backup(cluster, name, read_export(*disk, name))) return lacking;
    }
  }
  return check_downloads(cluster, restoring_of_partitions(cluster.scenario()));
}

Restorable restorable_partition() {
  const auto back_up = [](Yield& yield, World& world, const Scenario& scenario,
                          const Address& server) {
    return fetch_backup(yield, world, server, admin_headers(scenario));
  };
  const auto restore = [](NodeContext context, const Bytes& file) {
    return restore_alone(restoring_of_partitions(context.scenario), context, file);
  };
  const auto goes_on = [](const Scenario&, const std::string& workload) {
    return workload == "partition-keys" || workload == "partition-batches" ||
           workload == "partition-append" || workload == "partition-bank";
  };
  return {back_up, describe_partitions, restore, goes_on};
}

}  // namespace plumbline::scenarios
