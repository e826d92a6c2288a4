#include "scenarios/stores/etcd/workloads/backup_workload.h"

#include <memory>
#include <string>
#include <utility>

#include "network/etcd/messages.pb.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"
#include "scenarios/stores/etcd/clients/store_client.h"
#include "scenarios/stores/etcd/restorable.h"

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

  bool write_and_delete(Yield& yield, const std::string& key) override {
    if (write(yield, key) != checker::Outcome::kOk) return false;
    pb::DeleteRangeRequest request;
    request.set_key(key);
    return store_.call(yield, "/etcdserverpb.KV/DeleteRange", request.SerializeAsString(), false)
               .fate == CallResult::Fate::kOk;
  }

  void back_up(Yield& yield, const Server& server, const std::string& name) override {
    http2::Client member(context_.world, server.address);
    if (const auto file = read_snapshot(yield, member, {deadline(), as_root(context_.recorder)}))
      keep(yield, name, *file);
  }

  StoreClient store_;
};

}  // namespace

Workload etcd_backup_workload() {
  return {kBackupWorkload,
          "writes new keys, and saves snapshots of any member, which the simulator restores",
          [](ClientContext context) { return std::make_unique<SnapshotClient>(context); }};
}

std::optional<Violation> check_etcd_backups(SimCluster& cluster) {
  return check_downloads(cluster, restoring_of_mvcc());
}

}  // namespace plumbline::scenarios
