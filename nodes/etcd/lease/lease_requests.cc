#include "nodes/etcd/lease/lease_requests.h"

#include <algorithm>
#include <utility>

#include "network/etcd/forward.pb.h"
#include "network/etcd/messages.pb.h"
#include "nodes/base/assert.h"
#include "nodes/base/hash.h"

namespace plumbline::etcd {
namespace {

namespace pb = etcdserverpb;

template <class Message>
Review reviewed(const Request& request, bool read_only) {
  if (message_in<Message>(request)) return {.read_only = read_only};
  return {.refusal = http2::malformed_request()};
}

Review review_grant(const Request& request) {
  Review review = reviewed<pb::LeaseGrantRequest>(request, false);
  if (!review.refusal && message_in<pb::LeaseGrantRequest>(request)->ttl() > kTtlMax) {
    review.refusal = grpc_status(mvcc::Refusal::kLeaseTooLong);
  }
  return review;
}

// All members must choose the same id, so it is made of the state.
LeaseId free_lease(const mvcc::Store& store) {
  for (std::uint64_t id = store.digest();;) {
    id = mix(id + 1);
    const LeaseId lease(static_cast<std::int64_t>(id >> 1));
    if (lease && !store.ttl_of(lease)) return lease;
  }
}

machine::Answer answer_with(const mvcc::Store& store,
                            const google::protobuf::MessageLite& message) {
  return {.revision = store.revision(), .value = message.SerializeAsString()};
}

machine::Answer grant(mvcc::Store& store, const pb::LeaseGrantRequest& request) {
  const LeaseId lease = request.id() == 0 ? free_lease(store) : LeaseId(request.id());
  const std::int64_t ttl = std::max(request.ttl(), kTtlMin);
  const mvcc::Answer<Revision> granted = store.grant(lease, ttl);
  if (const auto* refusal = std::get_if<mvcc::Refusal>(&granted)) return refused(store, *refusal);
  pb::LeaseGrantResponse response;
  response.set_id(lease.value);
  response.set_ttl(ttl);
  return answer_with(store, response);
}

machine::Answer revoke(mvcc::Store& store, const pb::LeaseRevokeRequest& request) {
  const mvcc::Answer<Revision> revoked = store.revoke(LeaseId(request.id()));
  if (const auto* refusal = std::get_if<mvcc::Refusal>(&revoked)) return refused(store, *refusal);
  return answer_with(store, pb::LeaseRevokeResponse());
}

// What the store knows. The time that is left is known to the leader.
machine::Answer look_up(const mvcc::Store& store, const pb::LeaseTimeToLiveRequest& request) {
  const LeaseId lease(request.id());
  pb::LeaseTimeToLiveResponse response;
  response.set_id(lease.value);
  response.set_grantedttl(store.ttl_of(lease).value_or(0));
  if (request.keys()) {
    for (Bytes& key : store.keys_of(lease)) response.add_keys(std::move(key));
  }
  return answer_with(store, response);
}

machine::Answer list(const mvcc::Store& store) {
  pb::LeaseLeasesResponse response;
  for (const auto& [lease, ttl] : store.leases()) response.add_leases()->set_id(lease.value);
  return answer_with(store, response);
}

}  // namespace

bool is_about_leases(Method method) {
  return (method >= Method::kLeaseGrant && method <= Method::kLeaseExpire) ||
         method == Method::kLeaseCheckpoint;
}

Review review_lease_request(const Request& request) {
  switch (request.method) {
    case Method::kLeaseGrant: return review_grant(request);
    case Method::kLeaseRevoke: return reviewed<pb::LeaseRevokeRequest>(request, false);
    case Method::kLeaseTimeToLive: return reviewed<pb::LeaseTimeToLiveRequest>(request, true);
    case Method::kLeaseLeases: return reviewed<pb::LeaseLeasesRequest>(request, true);
    case Method::kLeaseCheckpoint: return reviewed<forward::LeaseCheckpoints>(request, false);
    default: return reviewed<pb::ExpiredLeases>(request, false);
  }
}

machine::Answer execute_lease_request(mvcc::Store& store, const Request& request) {
  switch (request.method) {
    case Method::kLeaseGrant: return grant(store, *message_in<pb::LeaseGrantRequest>(request));
    case Method::kLeaseRevoke: return revoke(store, *message_in<pb::LeaseRevokeRequest>(request));
    case Method::kLeaseTimeToLive:
      return look_up(store, *message_in<pb::LeaseTimeToLiveRequest>(request));
    case Method::kLeaseLeases: return list(store);
    case Method::kLeaseCheckpoint:
      for (const auto& [lease, left] : checkpoints_in(request)) {
        store.set_checkpoint(lease, left.ns / seconds(1).ns);
      }
      return {.revision = store.revision(), .value = Bytes()};
    default:
      // The order is that of the command, so the deletes get the same revisions on all members. A
      // client may have revoked one of the leases since the leader found it expired.
      for (const LeaseId lease : leases_changed_by(request, {})) (void)store.revoke(lease);
      return {.revision = store.revision(), .value = Bytes()};
  }
}

std::vector<LeaseId> leases_changed_by(const Request& request, const machine::Answer& answer) {
  if (answer.outcome != machine::Outcome::kOk) return {};
  if (request.method == Method::kLeaseGrant) {
    pb::LeaseGrantResponse granted;
    PLUMB_ASSERT(granted.ParseFromString(*answer.value));
    return {LeaseId(granted.id())};
  }
  if (request.method == Method::kLeaseRevoke) {
    return {LeaseId(message_in<pb::LeaseRevokeRequest>(request)->id())};
  }
  if (request.method != Method::kLeaseExpire) return {};
  const auto expired = message_in<pb::ExpiredLeases>(request);
  return {expired->leases().begin(), expired->leases().end()};
}

Bytes revoke_command(const std::vector<LeaseId>& leases) {
  pb::ExpiredLeases message;
  for (const LeaseId lease : leases) message.add_leases(lease.value);
  return encode({Method::kLeaseExpire, message.SerializeAsString()});
}

Bytes checkpoint_command(const std::vector<lease::Checkpoint>& checkpoints) {
  forward::LeaseCheckpoints message;
  for (const auto& [lease, left] : checkpoints) {
    forward::LeaseCheckpoints::Checkpoint& one = *message.add_checkpoints();
    one.set_lease(lease.value);
    one.set_left(left.ns / seconds(1).ns);
  }
  return encode({Method::kLeaseCheckpoint, message.SerializeAsString()});
}

std::vector<lease::Checkpoint> checkpoints_in(const Request& request) {
  if (request.method != Method::kLeaseCheckpoint) return {};
  std::vector<lease::Checkpoint> checkpoints;
  const auto message = message_in<forward::LeaseCheckpoints>(request);
  for (const auto& one : message->checkpoints()) {
    checkpoints.push_back(
        {LeaseId(one.lease()), seconds(std::clamp<std::int64_t>(one.left(), 0, kTtlMax))});
  }
  return checkpoints;
}

}  // namespace plumbline::etcd
