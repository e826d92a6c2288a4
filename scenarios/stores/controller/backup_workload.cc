#include "scenarios/stores/controller/backup_workload.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"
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

  bool write_and_delete(Yield& yield, const std::string& key) override {
    if (write(yield, key) != checker::Outcome::kOk) return false;
    const http1::Request request =
        as_administrator(context_.scenario, key_request("DELETE", "saved", key));
    return store_.ask(yield, request).status == 204;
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

// A restore gives all keys a new revision, and the time to live of a key runs meanwhile.
std::optional<Bytes> describe_controller(Yield& yield, World& world, const Scenario& scenario,
                                         const Address& server) {
  http1::Client client(world, server);
  bool has_all = true;
  const auto get = [&](const std::string& path) {
    const http1::Reply reply = client.call(yield, as_administrator(scenario, {"GET", path}),
                                           world.clock.now() + seconds(10));
    has_all = has_all && reply.status == 200;
    return has_all ? parse_json_or_throw(reply.body) : nlohmann::json::object();
  };
  Bytes text = admin_secret(scenario).empty() ? "" : dump_json(get("/v1/tokens")) + "\n";
  for (nlohmann::json space : get("/v1/stats").value("namespaces", nlohmann::json::array())) {
    if (space["keys"] == 0) continue;
    space.erase("revision");
    text += dump_json(space) + "\n";
    for (nlohmann::json entry : get("/v1/kv/" + encode_percent(space.value("namespace", "")))) {
      entry.erase("revision");
      if (entry.contains("ttlMs")) entry["ttlMs"] = "some";
      text += dump_json(entry) + "\n";
    }
  }
  return has_all ? std::optional(text) : std::nullopt;
}

Restoring restoring_of_controller(const Scenario& scenario) {
  const auto make_node = [&](World& world, replica::ReplicaOptions options) {
    return std::make_unique<controller::Node>(
        world, std::move(options), controller::Options{.admin_token = admin_secret(scenario)});
  };
  return {1, controller::restore_store, make_node,
          std::bind_front(read_saved_keys, std::cref(scenario))};
}

}  // namespace

Workload controller_backup_workload() {
  return {kBackupWorkload,
          "writes new keys, and downloads backups from any member, which the simulator restores",
          [](ClientContext context) { return std::make_unique<DownloadClient>(context); }};
}

std::optional<Violation> check_controller_backups(SimCluster& cluster) {
  return check_downloads(cluster, restoring_of_controller(cluster.scenario()));
}

// The checkers would take the new revisions for writes. The workload `api` has a model that goes on
// with a restored store (api/restored_store.h).
Restorable restorable_controller() {
  const auto back_up = [](Yield& yield, World& world, const Scenario& scenario,
                          const Address& server) {
    return fetch_backup(yield, world, server, as_administrator(scenario, {}).headers);
  };
  const auto restore = [](NodeContext context, const Bytes& file) {
    return restore_alone(restoring_of_controller(context.scenario), context, file);
  };
  return {back_up, describe_controller, restore,
          [](const Scenario&, const std::string&) { return false; }};
}

}  // namespace plumbline::scenarios
