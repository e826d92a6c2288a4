#include "scenarios/controller/backup_workload.h"

#include <memory>
#include <string>
#include <utility>

#include "nodes/base/json/json.h"
#include "nodes/controller/node.h"
#include "nodes/controller/restore.h"
#include "scenarios/controller/http_store.h"

namespace plumbline::scenarios {
namespace {

class DownloadClient final : public BackupLoop {
 public:
  using BackupLoop::BackupLoop;

 private:
  checker::Outcome write(Yield& yield, const std::string& key) override {
    http1::Request put = key_request("PUT", "saved", key);
    put.body = dump_json(nlohmann::json{{"value", key}});
    return store_.ask(yield, put).status == 200 ? checker::Outcome::kOk
                                                : checker::Outcome::kUnknown;
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
    const http1::Reply reply =
        http1::ask(yield, context_.world, server.address, {"GET", "/v1/backup"}, deadline());
    if (reply.status == 200) keep(yield, name, reply.body);
  }

  HttpStore store_{context_};
};

std::optional<BackedUp> read_saved_keys(Yield& yield, World& world, const Address& server) {
  const http1::Reply reply =
      http1::ask(yield, world, server, {"GET", "/v1/kv/saved"}, world.clock.now() + seconds(10));
  if (reply.status != 200) return std::nullopt;
  BackedUp found;
  for (const nlohmann::json& entry : parse_json_or_throw(reply.body)) {
    found.values[entry.value("key", "")] = entry.value("value", "");
  }
  return found;
}

}  // namespace

Workload controller_backup_workload() {
  return {kBackupWorkload,
          "writes new keys, and downloads backups from any member, which the simulator restores",
          [](ClientContext context) { return std::make_unique<DownloadClient>(context); }};
}

std::optional<Violation> check_controller_backups(SimCluster& cluster) {
  const auto make_node = [](World& world, replica::ReplicaOptions options) {
    return std::make_unique<controller::Node>(world, std::move(options), controller::Options());
  };
  return check_downloads(cluster, {1, controller::restore_store, make_node, read_saved_keys});
}

}  // namespace plumbline::scenarios
