#include "scenarios/stores/controller/backup_workload.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "nodes/base/json/json.h"
#include "nodes/controller/cache_client/controller_requests.h"
#include "nodes/controller/node.h"
#include "nodes/controller/restore.h"
#include "scenarios/stores/controller/http_store.h"
#include "scenarios/stores/controller/own_token.h"

namespace plumbline::scenarios {
namespace {

http1::Request as_administrator(const Scenario& scenario, http1::Request request) {
  client::authorize(request, {.token = admin_secret(scenario)});
  return request;
}

class DownloadClient final : public BackupLoop {
 public:
  using BackupLoop::BackupLoop;

 private:
  checker::Outcome write(Yield& yield, const std::string& key) override {
    http1::Request put = as_administrator(context_.scenario, key_request("PUT", "saved", key));
    put.body = dump_json(nlohmann::json{{"value", key}});
    return store_.ask(yield, put).status == 200 ? checker::Outcome::kOk
                                                : checker::Outcome::kUnknown;
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
    download(yield, server, name, as_administrator(context_.scenario, {}).headers);
  }

  HttpStore store_{context_};
};

std::optional<BackedUp> read_saved_keys(const Scenario& scenario, Yield& yield, World& world,
                                        const Address& server) {
  const http1::Request get = as_administrator(scenario, {"GET", "/v1/kv/saved"});
  const http1::Reply reply = http1::ask(yield, world, server, get, world.clock.now() + seconds(10));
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
  const controller::Options store{.admin_token = admin_secret(cluster.scenario())};
  const auto make_node = [&](World& world, replica::ReplicaOptions options) {
    return std::make_unique<controller::Node>(world, std::move(options), store);
  };
  return check_downloads(cluster,
                         {1, controller::restore_store, make_node,
                          std::bind_front(read_saved_keys, std::cref(cluster.scenario()))});
}

}  // namespace plumbline::scenarios
