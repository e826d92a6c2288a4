#include "scenarios/partition/backup_workload.h"

#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "nodes/partition/client/backup.h"
#include "nodes/storage/states.h"
#include "scenarios/partition/workloads.h"

namespace plumbline::scenarios {
namespace {

class PartitionBackupClient final : public BackupLoop {
 public:
  explicit PartitionBackupClient(ClientContext context)
      : BackupLoop(context), store_(context.world, client_options(context)) {}

 private:
  checker::Outcome write(Yield& yield, const std::string& key) override {
    mkv::UpsertRequest request;
    mkv::Item& item = *request.add_items();
    item.set_key(key);
    item.set_value(key);
    const partition::Outcome outcome = store_.upsert(yield, request, deadline());
    const bool is_done = outcome.fate == partition::Outcome::Fate::kAnswered &&
                         outcome.response.status() == mkv::SUCCESS;
    return is_done ? checker::Outcome::kOk : checker::Outcome::kUnknown;
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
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

}  // namespace

Workload partition_backup_workload() {
  return {kBackupWorkload,
          "writes new keys, and asks any node for snapshots, which the simulator reads",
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
  return std::nullopt;
}

}  // namespace plumbline::scenarios
