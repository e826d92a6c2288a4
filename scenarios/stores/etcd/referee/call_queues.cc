// The answers of the services Lock and Election to callers that are permitted.

#include <algorithm>

#include "network/etcd/election.pb.h"
#include "network/etcd/lock.pb.h"
#include "scenarios/stores/etcd/referee/call.h"

namespace plumbline::scenarios::referee {
namespace {

namespace election = v3electionpb;

constexpr char kQueueProperty[] = "lock-queue";

// Each response begins with its header.
std::int64_t revision_of(BytesView response) {
  return parse<election::ResignResponse>(response).header().revision();
}

bool was_created(const pb::KeyValue* kv, std::int64_t revision) {
  return kv != nullptr && kv->create_revision() == revision;
}

}  // namespace

std::optional<Referee::Removal> Call::removal() const {
  if (method_ == "Lock/Unlock") {
    return Referee::Removal(parse<v3lockpb::UnlockRequest>(request_).key(), Referee::kByUnlock);
  }
  if (method_ == "Election/Resign") {
    const auto request = parse<election::ResignRequest>(request_);
    return Referee::Removal(request.leader().key(), request.leader().rev());
  }
  if (method_ != "Lock/Lock" && method_ != "Election/Campaign") return std::nullopt;
  const auto request = parse<v3lockpb::LockRequest>(request_);
  return Referee::Removal(key_in_queue(request.name(), request.lease()), Referee::kByWaiter);
}

void Call::judge_queue(const std::string& error, BytesView response) {
  if (error.empty()) {
    const auto next =
        ledger_.revisions.upper_bound(std::max<std::int64_t>(revision_of(response), 0));
    if (next != ledger_.revisions.end() && next->second <= start_.committed) {
      object(kQueueProperty, "has the old revision " + std::to_string(revision_of(response)));
    }
  }
  if (method_ == "Election/Proclaim") return judge_proclaim(error, response);
  const std::optional<Referee::Removal> removed = removal();
  if (!removed) return judge_leader(error, response);
  if (error.empty()) referee_.removals_.extract(*removed);
  if (removed->second == Referee::kByWaiter) return judge_turn(error, response);
  const pb::KeyValue* const kv =
      ledger_.key_at(removed->first, ledger_.index_of(revision_of(response)));
  const bool is_left =
      removed->second == Referee::kByUnlock ? kv != nullptr : was_created(kv, removed->second);
  if (is_left || !error.empty() || removed->first.empty()) {
    object(kQueueProperty, "has not deleted " + quote(removed->first));
  }
}

void Call::judge_turn(const std::string& error, BytesView response) {
  constexpr std::int64_t kTtlWithoutLease = 60;
  const auto request = parse<election::CampaignRequest>(request_);
  if (error.ends_with("lease not found")) return;  // see judge_leases()
  if (!error.empty()) {
    const Bytes key = key_in_queue(request.name(), request.lease());
    return expect(kQueueProperty, since(start_), "answered " + quote(error), [&](Index index) {
      const pb::KeyValue* const kv = ledger_.key_at(key, index);
      return request.lease() == 0 || (kv != nullptr && ledger_.key_at(key, index + 1) == nullptr &&
                                      ledger_.index_of(kv->create_revision()) > start_.committed);
    });
  }
  const bool is_lock = method_ == "Lock/Lock";
  const auto lock = parse<v3lockpb::LockResponse>(response);
  const election::LeaderKey leader = parse<election::CampaignResponse>(response).leader();
  const Bytes& key = is_lock ? lock.key() : leader.key();
  const std::int64_t token = is_lock ? lock.fencing_token() : leader.rev();
  const std::string what = "granted " + quote(key) + " with the token " + std::to_string(token);
  const Index at = ledger_.index_of(revision_of(response));
  expect("lock-ownership", {at, at}, what, [&](Index index) {
    const pb::KeyValue* const owner = ledger_.owner_at(request.name(), index);
    if (!was_created(owner, token) || owner->key() != key) return false;
    const LeaseLife* const lease = ledger_.lease_at(owner->lease(), index);
    return lease != nullptr &&
           (request.lease() == 0 ? lease->ttl == kTtlWithoutLease
                                 : owner->lease() == request.lease()) &&
           (is_lock || (leader.name() == request.name() && leader.lease() == owner->lease()));
  });
  expect(kQueueProperty, since(start_), what + " for " + quote(request.value()), [&](Index index) {
    const pb::KeyValue* const kv = ledger_.key_at(key, index);
    return was_created(kv, token) && (is_lock || kv->value() == request.value());
  });
}

void Call::judge_proclaim(const std::string& error, BytesView response) {
  const auto request = parse<election::ProclaimRequest>(request_);
  const election::LeaderKey& leader = request.leader();
  const std::string what = (error.empty() ? "succeeded" : "answered " + quote(error)) + " for " +
                           quote(leader.key()) + " of revision " + std::to_string(leader.rev());
  expect(kQueueProperty, since(start_), what, [&](Index index) {
    const pb::KeyValue* const kv = ledger_.key_at(leader.key(), index);
    if (!was_created(kv, leader.rev())) return error.ends_with("not leader");
    return kv->mod_revision() == revision_of(response) && kv->value() == request.value();
  });
}

void Call::judge_leader(const std::string& error, BytesView response) {
  const Bytes name = parse<election::LeaderRequest>(request_).name();
  if (!error.empty()) {
    return expect(kQueueProperty, since(start_), "answered " + quote(error),
                  [&](Index index) { return ledger_.owner_at(name, index) == nullptr; });
  }
  const pb::KeyValue kv = parse<election::LeaderResponse>(response).kv();
  const std::string what = "reported the leader " + quote(kv.key()) + " with " + quote(kv.value());
  const Index at = ledger_.index_of(revision_of(response));
  expect(kQueueProperty, {at, at}, what, [&](Index index) {
    const pb::KeyValue* const owner = ledger_.owner_at(name, index);
    return owner != nullptr && owner->SerializeAsString() == kv.SerializeAsString();
  });
  expect_ruling(Ruling::kPermitted, {.reads = {{kv.key(), {}}}}, {at, ledger_.last});
  const auto order = [](const auto& one) {
    return std::pair(one.create_revision(), one.version());
  };
  if (leader_ && order(kv) <= order(*leader_)) {
    object(kQueueProperty, what + " twice, or after a later one");
  }
  leader_ = kv;
}

}  // namespace plumbline::scenarios::referee
