// The answers about leases to callers that are permitted. All of them are linearizable.

#include <algorithm>
#include <set>
#include <vector>

#include "scenarios/stores/etcd/referee/call.h"

namespace plumbline::scenarios::referee {
namespace {

std::string gave_time(std::int64_t lease, std::int64_t ttl) {
  return "answered that lease " + std::to_string(lease) + " has " + std::to_string(ttl) + " s";
}

}  // namespace

void Call::judge_leases(const std::string& error, BytesView response) {
  if (error.ends_with("lease not found")) {
    const std::vector<std::int64_t> ids = needs_of(method_, request_).leases;
    return expect("lease-known", since(start_), "did not find its lease", [&](Index index) {
      return std::ranges::any_of(ids, [&](auto id) { return !ledger_.lease_at(id, index); });
    });
  }
  if (method_ == "Lease/LeaseGrant") {
    judge_grant(error, parse<pb::LeaseGrantResponse>(response));
  } else if (method_ == "Lease/LeaseKeepAlive") {
    judge_keep_alive(parse<pb::LeaseKeepAliveResponse>(response));
  } else if (method_ == "Lease/LeaseTimeToLive") {
    judge_time_to_live(parse<pb::LeaseTimeToLiveResponse>(response));
  } else if (method_ == "Lease/LeaseRevoke") {
    const std::int64_t id = parse<pb::LeaseRevokeRequest>(request_).id();
    expect("lease-stays-ended", since(start_), "revoked lease " + std::to_string(id),
           [&](Index index) {
             const LeaseLife* const lease = ledger_.lease_at(id, index);
             return lease != nullptr && lease->ended == index + 1 && !lease->expired_at;
           });
  } else if (method_ == "Lease/LeaseLeases") {
    const auto list = parse<pb::LeaseLeasesResponse>(response);
    std::multiset<std::int64_t> listed;
    for (const pb::LeaseStatus& one : list.leases()) listed.insert(one.id());
    const std::string what = "gave a list of " + std::to_string(listed.size()) + " leases";
    expect("lease-known", since(start_), what, [&](Index index) {
      std::multiset<std::int64_t> due;
      for (const auto& one : ledger_.leases) {
        if (ledger_.lease_at(one.first, index) != nullptr) due.insert(one.first);
      }
      return listed == due;
    });
  }
}

void Call::judge_grant(const std::string& error, const pb::LeaseGrantResponse& response) {
  constexpr std::int64_t kLongestTtl = 9'000'000'000;
  const auto request = parse<pb::LeaseGrantRequest>(request_);
  const std::string what =
      error.empty() ? gave_time(response.id(), response.ttl()) : "answered " + quote(error);
  expect("lease-known", since(start_), what, [&](Index index) {
    if (request.ttl() > kLongestTtl) return error.ends_with("too large lease TTL");
    const LeaseLife* const lease =
        ledger_.lease_at(request.id() != 0 ? request.id() : response.id(), index);
    if (lease == nullptr) return false;
    return error.ends_with("lease already exists") ||
           (lease->granted > start_.committed && lease->ttl == response.ttl());
  });
}

void Call::judge_keep_alive(const pb::LeaseKeepAliveResponse& response) {
  const std::int64_t id = response.id();
  const std::string what = gave_time(id, response.ttl());
  const auto asked = std::ranges::find(asked_, id, &Asked::lease);
  if (asked == asked_.end()) return object("lease-known", what + ", but was not asked about it");
  const Start start = asked->start;
  asked_.erase(asked);
  expect_ruling(Ruling::kPermitted, {}, at_member_since(start));
  if (response.ttl() == 0) {
    return expect("lease-never-early", since(start), what,
                  [&](Index index) { return ledger_.lease_at(id, index) == nullptr; });
  }
  std::vector<LeaseLife*> meant;
  for (LeaseLife& life : ledger_.leases[id]) {
    if (life.ended > start.committed && life.ttl == response.ttl()) meant.push_back(&life);
  }
  expect("lease-stays-ended", since(start), what, [&](Index) { return !meant.empty(); });
  if (meant.size() != 1) return;
  LeaseLife& lease = *meant.front();
  expect("lease-never-early", since(start), what + " in spite of its checkpoint",
         [&](Index index) { return lease.checkpoint_at(index) == 0; });
  lease.promised_until = std::max(lease.promised_until, start.at + drift_.least_seconds(lease.ttl));
  if (lease.expired_at && *lease.expired_at < lease.promised_until) {
    object("lease-never-early",
           what + ", but it has expired in entry " + std::to_string(lease.ended));
  }
}

// The time that is left comes from the leader, and the rest from a later state.
void Call::judge_time_to_live(const pb::LeaseTimeToLiveResponse& response) {
  const auto request = parse<pb::LeaseTimeToLiveRequest>(request_);
  const std::int64_t id = request.id();
  const std::int64_t left = response.ttl();
  const Duration promised = drift_.least(asked_.at(0).promised_until - referee_.recorder_.now());
  asked_.clear();
  expect(left < 0 ? "lease-never-early" : "lease-stays-ended", since(start_),
         gave_time(id, left) + " left", [&](Index index) {
           const LeaseLife* const lease = ledger_.lease_at(id, index);
           if (lease == nullptr) return left == -1;
           // A keep-alive takes effect at the leader before its checkpoint is withdrawn.
           const std::int64_t most =
               referee_.renewed_.contains(id) ? 0 : lease->checkpoint_at(index);
           return left >= 0 && left <= (most == 0 ? lease->ttl : most) &&
                  (lease->granted > start_.committed || seconds(left + 1) >= promised);
         });
  const std::vector<Bytes> keys(response.keys().begin(), response.keys().end());
  const std::string what = gave_time(response.id(), response.grantedttl()) + " in all and " +
                           std::to_string(keys.size()) + " keys";
  expect("lease-known", since(start_), what, [&](Index index) {
    const LeaseLife* const lease = ledger_.lease_at(id, index);
    return response.id() == id && response.grantedttl() == (lease == nullptr ? 0 : lease->ttl) &&
           (request.keys() ? keys == ledger_.keys_of(id, index) : keys.empty());
  });
}

}  // namespace plumbline::scenarios::referee
