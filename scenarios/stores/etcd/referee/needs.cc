#include "scenarios/stores/etcd/referee/needs.h"

#include <array>
#include <set>
#include <string_view>

#include "network/etcd/admin.pb.h"
#include "network/etcd/election.pb.h"

namespace plumbline::scenarios::referee {
namespace {

// In the order of Ruling.
constexpr std::array kRefusals = {"", "etcdserver: user name is empty",
                                  "etcdserver: invalid auth token",
                                  "etcdserver: permission denied"};

void add(const pb::RangeRequest& range, Needs& needs) {
  needs.reads.push_back({range.key(), range.range_end()});
}

void add(const pb::PutRequest& put, Needs& needs) {
  needs.writes.push_back({put.key(), {}});
  if (put.prev_kv()) needs.reads.push_back(needs.writes.back());
  if (put.lease() != 0) needs.leases.push_back(put.lease());
}

void add(const pb::DeleteRangeRequest& range, Needs& needs) {
  needs.writes.push_back({range.key(), range.range_end()});
  if (range.prev_kv()) needs.reads.push_back(needs.writes.back());
}

void add(const pb::TxnRequest& txn, Needs& needs) {
  for (const pb::Compare& one : txn.compare()) needs.reads.push_back({one.key(), one.range_end()});
  for (const auto* const branch : {&txn.success(), &txn.failure()}) {
    for (const pb::RequestOp& one : *branch) {
      if (one.has_request_range()) add(one.request_range(), needs);
      if (one.has_request_put()) add(one.request_put(), needs);
      if (one.has_request_delete_range()) add(one.request_delete_range(), needs);
      if (one.has_request_txn()) add(one.request_txn(), needs);
      if (!one.request_range().serializable()) needs.is_local = false;
    }
  }
}

// The first field of many requests is a key or a name.
Bytes first_field(BytesView request) { return parse<v3electionpb::LeaderRequest>(request).name(); }

Needs needs_of_keys(const std::string& method, BytesView request) {
  Needs needs;
  if (method.starts_with("KV/Range")) {
    const auto range = parse<pb::RangeRequest>(request);
    needs.is_local = range.serializable();
    add(range, needs);
  } else if (method == "KV/Put") {
    add(parse<pb::PutRequest>(request), needs);
  } else if (method == "KV/DeleteRange") {
    add(parse<pb::DeleteRangeRequest>(request), needs);
  } else if (method == "KV/Txn") {
    needs.is_local = true;
    add(parse<pb::TxnRequest>(request), needs);
  } else {
    needs.caller = Needs::Caller::kRoot;
  }
  return needs;
}

Needs needs_of_queue(const std::string& method, BytesView request) {
  const Bytes name = first_field(request);
  if (method == "Lock/Unlock") return {.writes = {{name, {}}}};
  if (method == "Election/Leader" || method == "Election/Observe") {
    return {.reads = {queue_of(name)}};
  }
  if (method == "Election/Proclaim" || method == "Election/Resign") {
    const KeyRange key{parse<v3electionpb::ResignRequest>(request).leader().key(), {}};
    return {.reads = {key}, .writes = {key}};
  }
  const std::int64_t lease = parse<v3electionpb::CampaignRequest>(request).lease();
  return {
      .reads = {queue_of(name)}, .writes = {{key_in_queue(name, lease), {}}}, .leases = {lease}};
}

bool is_for_anyone(const std::string& method) {
  for (const char* const prefix :
       {"Auth/Authenticate", "Auth/AuthStatus", "Cluster/MemberList", "Maintenance/Status",
        "ClusterService/", "Health/", "ServerReflection/"}) {
    if (method.starts_with(prefix)) return true;
  }
  return false;
}

}  // namespace

Needs needs_of(const std::string& method, BytesView request) {
  if (method.starts_with("KV/")) return needs_of_keys(method, request);
  if (method.starts_with("Lock/") || method.starts_with("Election/")) {
    return needs_of_queue(method, request);
  }
  if (method == "KVStore/Get") return {.reads = {{first_field(request), {}}}};
  if (method == "KVStore/Put") return {.writes = {{first_field(request), {}}}};
  if (method == "Lease/LeaseRevoke") {
    return {.leases = {parse<pb::LeaseRevokeRequest>(request).id()}};
  }
  const bool lists_alarms = method == "Maintenance/Alarm" &&
                            parse<pb::AlarmRequest>(request).action() == pb::AlarmRequest::GET;
  if (lists_alarms || method == "Lease/LeaseKeepAlive" || method == "Lease/LeaseTimeToLive" ||
      method == "Watch/Watch") {
    return {.is_local = true};
  }
  if (method.starts_with("Lease/") || method == "Retries/OpenClient") return {};
  if (method == "Auth/UserGet") return {.user = first_field(request)};
  if (method == "Auth/RoleGet") return {.role = first_field(request)};
  if (is_for_anyone(method)) return {.caller = Needs::Caller::kAnyone};
  return {.caller = Needs::Caller::kRoot, .is_local = method.starts_with("Maintenance/Hash")};
}

std::string Needs::text() const {
  if (caller != Caller::kUser) return caller == Caller::kRoot ? "the role root" : "nothing";
  std::string all = user ? "the user " + *user : role ? "the role " + *role : "a user";
  const auto range = [](const KeyRange& keys) {
    return quote(keys.key) + (keys.single() ? "" : " up to " + quote(keys.end));
  };
  for (const KeyRange& keys : reads) all += ", to read " + range(keys);
  for (const KeyRange& keys : writes) all += ", to write " + range(keys);
  for (const std::int64_t id : leases) all += ", to write the keys of lease " + std::to_string(id);
  return all;
}

Ruling rule(const Ledger& ledger, Index index, const Identity& identity, const Needs& needs) {
  const AccountModel& accounts = ledger.accounts_at(index);
  if (!accounts.enabled() || needs.caller == Needs::Caller::kAnyone) return Ruling::kPermitted;
  const std::string& name = identity.user;
  if (name.empty()) return Ruling::kNoUser;
  const auto user = accounts.users.find(name);
  if (user == accounts.users.end() || identity.signed_in < user->second.password_revision) {
    return Ruling::kInvalidToken;
  }
  if (accounts.has_role(name, "root")) return Ruling::kPermitted;
  if (needs.caller == Needs::Caller::kRoot || needs.user.value_or(name) != name ||
      (needs.role && !accounts.has_role(name, *needs.role))) {
    return Ruling::kDenied;
  }
  std::vector<KeyRange> writes = needs.writes;
  for (const std::int64_t lease : std::set(needs.leases.begin(), needs.leases.end())) {
    for (const Bytes& key : ledger.keys_of(lease, index)) writes.push_back({key, {}});
  }
  for (const KeyRange& keys : needs.reads) {
    if (!accounts.covers(name, pb::Permission::READ, keys)) return Ruling::kDenied;
  }
  for (const KeyRange& keys : writes) {
    if (!accounts.covers(name, pb::Permission::WRITE, keys)) return Ruling::kDenied;
  }
  return Ruling::kPermitted;
}

std::optional<Ruling> refusal_in(const std::string& error) {
  for (std::size_t i = 1; i < kRefusals.size(); ++i) {
    if (error.ends_with(kRefusals[i])) return static_cast<Ruling>(i);
  }
  return std::nullopt;
}

std::string text_of(Ruling ruling) {
  if (ruling == Ruling::kPermitted) return "permitted";
  return "refused with " + quote(kRefusals[static_cast<std::size_t>(ruling)]);
}

}  // namespace plumbline::scenarios::referee
