#include "scenarios/stores/map/backup_workload.h"

#include "nodes/client/kv_client.h"
#include "nodes/map/backup.h"
#include "nodes/map/node.h"

namespace plumbline::scenarios {
namespace {

class MapBackupClient final : public BackupLoop {
 public:
  using BackupLoop::BackupLoop;

 private:
  checker::Outcome write(Yield& yield, const std::string& key) override {
    const bool is_done = store_.put(yield, key, key, deadline()).fate == client::Fate::kOk;
    return is_done ? checker::Outcome::kOk : checker::Outcome::kUnknown;
  }

  bool write_and_delete(Yield& yield, const std::string& key) override {
    if (write(yield, key) != checker::Outcome::kOk) return false;
    return store_.remove(yield, key, deadline()).fate == client::Fate::kOk;
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
    download(yield, server, name);
  }

  client::KvClient store_{context_.world, {.servers = context_.servers}};
};

Restoring restoring_of_map() {
  const auto make_node = [](World& world, const replica::ReplicaOptions& options) {
    return std::make_unique<map::Node>(world, std::vector{options}, service::FrontOptions());
  };
  const auto read_all = [](Yield& yield, World& world, const Address& server) {
    return read_archive(yield, world, server, "map", 0);
  };
  return {1, map::restore_store, make_node, read_all};
}

}  // namespace

Workload map_backup_workload() {
  return {kBackupWorkload,
          "writes new keys, and downloads backups from any member, which the simulator restores",
          [](ClientContext context) { return std::make_unique<MapBackupClient>(context); }};
}

std::optional<Violation> check_map_backups(SimCluster& cluster) {
  return check_downloads(cluster, restoring_of_map());
}

Restorable restorable_map() {
  const auto back_up = [](Yield& yield, World& world, const Scenario&, const Address& server) {
    return fetch_backup(yield, world, server);
  };
  const auto describe = [](Yield& yield, World& world, const Scenario&, const Address& server) {
    return describe_values(read_archive(yield, world, server, "map", 0));
  };
  const auto goes_on = [](const Scenario&, const std::string& workload) {
    return workload == "register" || workload == "append-session";
  };
  return {back_up, describe, std::bind_front(restore_alone, restoring_of_map()), goes_on};
}

}  // namespace plumbline::scenarios
