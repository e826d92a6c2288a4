#include "scenarios/stores/etcd/restorable.h"

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "network/etcd/auth.pb.h"
#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/node.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"
#include "scenarios/stores/etcd/settings.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

// Reads all of a store, as root if the store has accounts.
class StoreReader {
 public:
  StoreReader(Yield& yield, World& world, const Address& server)
      : yield_(yield), world_(world), client_(world, server) {
    pb::AuthenticateRequest request;
    request.set_name("root");
    request.set_password(kRootPassword);
    const std::string token = ask<pb::AuthenticateResponse>("Auth/Authenticate", request).token();
    if (!token.empty()) metadata_ = {{"token", token}};
    has_all_ = true;
  }

  std::optional<Bytes> save() { return read_snapshot(yield_, client_, options()); }

  std::optional<BackedUp> read_values() {
    BackedUp found;
    const pb::RangeResponse all = read_keys();
    for (const pb::KeyValue& one : all.kvs()) found.values[one.key()] = one.value();
    return has_all_ ? std::optional(found) : std::nullopt;
  }

  std::optional<Bytes> describe() {
    const pb::RangeResponse all = read_keys();
    Bytes text = "revision " + std::to_string(all.header().revision()) + "\n";
    for (const pb::KeyValue& one : all.kvs()) text += "key " + one.SerializeAsString() + "\n";
    const auto history = ask<pb::HashKVResponse>("Maintenance/HashKV", pb::HashKVRequest());
    text += "history from " + std::to_string(history.compact_revision()) + " with the hash " +
            std::to_string(history.hash()) + "\n";
    for (const std::string& lease : describe_leases()) text += lease;
    text += describe_accounts();
    return has_all_ ? std::optional(text) : std::nullopt;
  }

 private:
  // Each call has its own deadline, because a store may have hundreds of leases.
  http2::CallOptions options() const { return {world_.clock.now() + seconds(10), metadata_}; }

  template <class Response>
  Response ask(const std::string& method, const google::protobuf::MessageLite& request) {
    const http2::Reply reply =
        client_.call(yield_, "/etcdserverpb." + method, request.SerializeAsString(), options());
    Response response;
    has_all_ = response.ParseFromString(reply.message) && reply.status.ok() && has_all_;
    return response;
  }

  // A stream has no limit on its size.
  pb::RangeResponse read_keys() {
    pb::RangeRequest all;
    all.set_key(Bytes(1, '\0'));
    all.set_range_end(all.key());
    http2::ClientCall call = client_.begin(yield_, "/etcdserverpb.KV/RangeStream", options());
    call.write(yield_, all.SerializeAsString());
    call.finish_writing();
    pb::RangeStreamResponse whole;
    while (const std::optional<Bytes> part = call.read(yield_)) whole.MergeFromString(*part);
    has_all_ = call.wait_for_status(yield_).ok() && has_all_;
    return whole.range_response();
  }

  std::set<std::string> describe_leases() {
    std::set<std::string> lines;
    const auto all = ask<pb::LeaseLeasesResponse>("Lease/LeaseLeases", pb::LeaseLeasesRequest());
    for (const auto& lease : all.leases()) {
      pb::LeaseTimeToLiveRequest request;
      request.set_id(lease.id());
      request.set_keys(true);
      const auto one = ask<pb::LeaseTimeToLiveResponse>("Lease/LeaseTimeToLive", request);
      lines.insert("lease " + std::to_string(lease.id()) + " of " +
                   std::to_string(one.grantedttl()) + " s with " + std::to_string(one.keys_size()) +
                   " keys\n");
      // It has just expired, so no other description will equal this one.
      if (one.ttl() < 0) break;
    }
    return lines;
  }

  Bytes describe_accounts() {
    Bytes text = metadata_.empty() ? "accounts are off\n" : "root can sign in\n";
    const auto users = ask<pb::AuthUserListResponse>("Auth/UserList", pb::AuthUserListRequest());
    for (const std::string& name : users.users()) {
      pb::AuthUserGetRequest request;
      request.set_name(name);
      auto user = ask<pb::AuthUserGetResponse>("Auth/UserGet", request);
      user.clear_header();
      text += "user " + name + " " + user.SerializeAsString() + "\n";
    }
    const auto roles = ask<pb::AuthRoleListResponse>("Auth/RoleList", pb::AuthRoleListRequest());
    for (const std::string& name : roles.roles()) {
      pb::AuthRoleGetRequest request;
      request.set_role(name);
      auto role = ask<pb::AuthRoleGetResponse>("Auth/RoleGet", request);
      role.clear_header();
      text += "role " + name + " " + role.SerializeAsString() + "\n";
    }
    return text;
  }

  Yield& yield_;
  World& world_;
  http2::Client client_;
  http2::Metadata metadata_;
  bool has_all_ = true;
};

// Clients get their tokens from the referee, and Retention records the leader's compactions. Both
// follow the former store.
bool goes_on_with_mvcc(const Scenario& drawn, const std::string& workload) {
  return (workload == "mvcc" || workload == "requests" || workload == "watch") &&
         std::ranges::count(drawn.workloads, "accounts", &WorkloadSpec::kind) == 0 &&
         drawn.option("auto_compaction") == 0;
}

}  // namespace

std::optional<Bytes> read_snapshot(Yield& yield, http2::Client& member,
                                   const http2::CallOptions& options) {
  http2::ClientCall call = member.begin(yield, "/etcdserverpb.Maintenance/Snapshot", options);
  Bytes file;
  pb::SnapshotResponse piece;
  while (const std::optional<Bytes> message = call.read(yield)) {
    if (piece.ParseFromString(*message)) file += piece.blob();
  }
  return call.wait_for_status(yield).ok() ? std::optional(std::move(file)) : std::nullopt;
}

Restoring restoring_of_mvcc(etcd::Options store) {
  store.engine = storage::EngineOptions{.flush_bytes = 64 << 10, .cache_bytes = 64 << 10};
  const auto restore = [store](World& world, const replica::ReplicaOptions& options,
                               machine::Snapshot& file) {
    return etcd::restore_store(world, options, store, file);
  };
  const auto make_member = [store](World& world, replica::ReplicaOptions options) {
    return std::make_unique<etcd::Node>(world, std::move(options), store);
  };
  const auto read_all = [](Yield& yield, World& world, const Address& server) {
    return StoreReader(yield, world, server).read_values();
  };
  return {3, restore, make_member, read_all};
}

Restorable restorable_mvcc() {
  const auto back_up = [](Yield& yield, World& world, const Scenario&, const Address& server) {
    return StoreReader(yield, world, server).save();
  };
  const auto describe = [](Yield& yield, World& world, const Scenario&, const Address& server) {
    return StoreReader(yield, world, server).describe();
  };
  const auto restore = [](NodeContext context, const Bytes& file) {
    etcd::Options store;
    store.accounts = simulated_mvcc_options(context.scenario, context.world).accounts;
    store.maintenance.bump_revision = 0;
    return restore_alone(restoring_of_mvcc(store), context, file);
  };
  return {back_up, describe, restore, goes_on_with_mvcc};
}

}  // namespace plumbline::scenarios
