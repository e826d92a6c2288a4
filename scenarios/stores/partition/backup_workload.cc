#include "scenarios/stores/partition/backup_workload.h"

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
    }
    const partition::Outcome outcome = store_.upsert(yield, request, deadline());
    const bool is_done = outcome.fate == partition::Outcome::Fate::kAnswered &&
                         outcome.response.status() == mkv::SUCCESS;
    return is_done ? checker::Outcome::kOk : checker::Outcome::kUnknown;
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
    if (backups_++ % 2 == 0) return download(yield, server, name);
    partition::Client node(context_.world, {.servers = {server.address}});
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
std::optional<BackedUp> read_restored(Yield& yield, World& world, const Address& server) {
  constexpr std::size_t kRowHeadBytes = 16;
  partition::Client store(world, {.servers = {server}});
  const Instant deadline = world.clock.now() + seconds(10);
  const std::size_t ranges = store.list_ranges(yield, deadline).size();
  auto found = store.list(yield, deadline).size() == ranges
                   ? scan_restored(yield, world, server)
                   : read_archive(yield, world, server, "partition", kRowHeadBytes);
  if (found) found->has_siblings = true;
  return found;
}

std::optional<Violation> check_whole_backups(SimCluster& cluster) {
  partition::Options store;
  if (cluster.scenario().option("store") == 0) store.make_store = state_store::make_memory_store;
  const auto restore = [&](World& world, const replica::ReplicaOptions& options,
                           machine::Snapshot& file) -> Result<Revision> {
    if (const auto keys = partition::restore_store(world, options, store, file); !keys)
      return keys.error();
    return Revision();
  };
  const auto make_node = [&](World& world, replica::ReplicaOptions options) {
    options.nodes = [] { return std::map<NodeId, replica::NodeAddresses>(); };
    return std::make_unique<partition::Node>(world, std::move(options), store);
  };
  return check_downloads(cluster, {1, restore, make_node, read_restored});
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
  return check_whole_backups(cluster);
}

}  // namespace plumbline::scenarios
