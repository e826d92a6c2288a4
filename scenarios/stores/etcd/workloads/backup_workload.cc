#include "scenarios/stores/etcd/workloads/backup_workload.h"

#include <memory>
#include <string>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "network/etcd/auth.pb.h"
#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/node.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"
#include "scenarios/stores/etcd/clients/store_client.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

class SnapshotClient final : public BackupLoop {
 public:
  explicit SnapshotClient(ClientContext context)
      : BackupLoop(context),
        store_(context.world, {.servers = context.servers,
                               .timeout = milliseconds(context.slot.spec.timeout_ms),
                               .attempt = milliseconds(context.slot.spec.attempt_ms.low),
                               .recorder = &context.recorder}) {}

 private:
  checker::Outcome write(Yield& yield, const std::string& key) override {
    pb::PutRequest put;
    put.set_key(key);
    put.set_value(key);
    const CallResult result =
        store_.call(yield, "/etcdserverpb.KV/Put", put.SerializeAsString(), false);
    return result.fate == CallResult::Fate::kOk ? checker::Outcome::kOk
                                                : checker::Outcome::kUnknown;
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
    http2::Client member(context_.world, server.address);
    http2::ClientCall call = member.begin(yield, "/etcdserverpb.Maintenance/Snapshot",
                                          {deadline(), as_root(context_.recorder)});
    Bytes file;
    pb::SnapshotResponse piece;
    while (const std::optional<Bytes> message = call.read(yield)) {
      if (piece.ParseFromString(*message)) file += piece.blob();
    }
    if (call.wait_for_status(yield).ok()) keep(yield, name, file);
  }

  StoreClient store_;
};

std::string sign_in_as_root(Yield& yield, http2::Client& client) {
  pb::AuthenticateRequest request;
  request.set_name("root");
  request.set_password(kRootPassword);
  pb::AuthenticateResponse response;
  response.ParseFromString(
      client.call(yield, "/etcdserverpb.Auth/Authenticate", request.SerializeAsString()).message);
  return response.token();
}

std::optional<BackedUp> read_all_keys(Yield& yield, World& world, const Address& server) {
  pb::RangeRequest all;
  all.set_key(Bytes(1, '\0'));
  all.set_range_end(all.key());
  http2::Client client(world, server);
  http2::Reply reply = client.call(yield, "/etcdserverpb.KV/Range", all.SerializeAsString());
  if (reply.status.message.ends_with("user name is empty")) {
    client.set_credentials({{"token", sign_in_as_root(yield, client)}});
    reply = client.call(yield, "/etcdserverpb.KV/Range", all.SerializeAsString());
  }
  pb::RangeResponse response;
  if (!reply.status.ok() || !response.ParseFromString(reply.message)) return std::nullopt;
  BackedUp found;
  for (const pb::KeyValue& one : response.kvs()) found.values[one.key()] = one.value();
  return found;
}

}  // namespace

Workload etcd_backup_workload() {
  return {kBackupWorkload,
          "writes new keys, and saves snapshots of any member, which the simulator restores",
          [](ClientContext context) { return std::make_unique<SnapshotClient>(context); }};
}

std::optional<Violation> check_etcd_backups(SimCluster& cluster) {
  const etcd::Options store{
      .engine = storage::EngineOptions{.flush_bytes = 64 << 10, .cache_bytes = 64 << 10}};
  const auto restore = [&](World& world, const replica::ReplicaOptions& options,
                           machine::Snapshot& file) {
    return etcd::restore_store(world, options, store, file);
  };
  const auto make_member = [&](World& world, replica::ReplicaOptions options) {
    return std::make_unique<etcd::Node>(world, std::move(options), store);
  };
  return check_downloads(cluster, {3, restore, make_member, read_all_keys});
}

}  // namespace plumbline::scenarios
