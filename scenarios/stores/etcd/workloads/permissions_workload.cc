#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "network/etcd/admin.pb.h"
#include "network/http1/client.h"
#include "nodes/base/base64.h"
#include "nodes/client/kv_client.h"
#include "scenarios/stores/etcd/clients/refereed_loop.h"
#include "scenarios/stores/etcd/referee/call.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

// Sends requests of every form with drawn tokens. A missing check shows only in a request that all
// other checks permit. So most parts of a request name keys that its user may use.
class PermissionsClient final : public RefereedLoop {
 public:
  using RefereedLoop::RefereedLoop;

 private:
  static constexpr auto kRead = pb::Permission::READ;
  static constexpr auto kWrite = pb::Permission::WRITE;

  void act(Yield& yield) override {
    token_ = draw_token();
    switch (below(20)) {
      case 0:
      case 1: return watch();
      case 2: return use_session(yield);
      case 3: return use_frames(yield);
      case 4: return use_dkv(yield);
      // The rights may change between the beginning of a call and its request.
      case 5: {
        const Request request = any_request();
        return stream(server(), {request}, up_to(seconds(1)), token_);
      }
      case 6: return ask_all(one_in(2) ? about_store() : filled<pb::RangeRequest>("Range"), token_);
      case 7:
        ask(yield, grant(pick(kSharedLeases), 3), referee_.root_token());
        return attach_as_root(yield);
      default: ask(yield, any_request(), token_);
    }
  }

  Request any_request() {
    switch (below(12)) {
      case 0: return filled<pb::RangeRequest>(one_in(3) ? "RangeStream" : "Range");
      case 1:
      case 2: return filled<pb::PutRequest>("Put");
      case 3: return filled<pb::DeleteRangeRequest>("DeleteRange");
      case 4: return about_lease("LeaseRevoke", draw_lease());
      case 5: {
        const std::int64_t lease = draw_lease();
        return about_lease("LeaseTimeToLive", lease, !one_in(4));
      }
      case 6:
      case 7: return about_store();
      default: return filled<pb::TxnRequest>("Txn");
    }
  }

  KeyRange keys_for(pb::Permission::Type right, bool is_single = false) {
    const std::string user = referee_.user_of(token_);
    for (int tries = one_in(5) ? 1 : 8;;) {
      KeyRange keys = is_single ? KeyRange{draw_key(), {}} : draw_range();
      if (--tries == 0 || referee_.accounts().covers(user, right, keys)) return keys;
    }
  }

  void set_keys(auto& message, pb::Permission::Type right) {
    const KeyRange keys = keys_for(right);
    message.set_key(keys.key);
    message.set_range_end(keys.end);
  }

  std::int64_t draw_lease() {
    const referee::Ledger& ledger = referee_.ledger();
    for (int tries = 4;;) {
      const std::int64_t lease = pick(kSharedLeases);
      if (--tries == 0 || !ledger.keys_of(lease, ledger.last).empty()) return lease;
    }
  }

  std::int64_t draw_past() {
    const std::int64_t newest = referee_.ledger().revisions.rbegin()->first;
    return std::max<std::int64_t>(1, newest - static_cast<std::int64_t>(below(20)));
  }

  template <class Message>
  Request filled(const std::string& method) {
    Message message;
    written_.clear();
    fill(message);
    return {"KV/" + method, message};
  }

  void fill(pb::RangeRequest& range) {
    set_keys(range, kRead);
    range.set_serializable(one_in(3));
    range.set_count_only(one_in(4));
    range.set_keys_only(one_in(4));
    range.set_limit(pick({0, 0, 1}));
    if (one_in(4)) range.set_revision(draw_past());
  }

  void fill(pb::PutRequest& put) {
    put.set_key(keys_for(kWrite, true).key);
    put.set_prev_kv(one_in(3));
    put.set_ignore_value(one_in(8));
    put.set_ignore_lease(one_in(8));
    if (!put.ignore_value()) put.set_value(std::to_string(unique_number()));
    if (!put.ignore_lease() && one_in(3)) put.set_lease(draw_lease());
  }

  void fill(pb::DeleteRangeRequest& range) {
    set_keys(range, kWrite);
    range.set_prev_kv(one_in(2));
  }

  void fill(pb::TxnRequest& txn, int depth = 0) {
    for (int count = pick({0, 1, 1, 2}); count > 0; --count) {
      pb::Compare& compare = *txn.add_compare();
      set_keys(compare, kRead);
      compare.set_target(static_cast<pb::Compare::CompareTarget>(below(5)));
    }
    for (int count = pick({0, 1, 1, 2, 2, 3}); count > 0; --count) {
      pb::RequestOp& part = one_in(2) ? *txn.add_success() : *txn.add_failure();
      switch (below(depth < 2 ? 4 : 3)) {
        case 0: fill(*part.mutable_request_range()); break;
        case 1: fill(*part.mutable_request_put()); break;
        case 2: fill(*part.mutable_request_delete_range()); break;
        default: fill(*part.mutable_request_txn(), depth + 1);
      }
      if (!claim_keys(part)) fill(*part.mutable_request_range());
    }
  }

  // False if an earlier part writes the same key. A history has no revision with a key twice.
  bool claim_keys(const pb::RequestOp& part) {
    const pb::DeleteRangeRequest& range = part.request_delete_range();
    const KeyRange keys{part.request_put().key() + range.key(), range.range_end()};
    if (keys.key.empty()) return true;
    const bool is_free = std::ranges::none_of(written_, [&](const KeyRange& other) {
      return other.contains(keys.key) || keys.contains(other.key);
    });
    if (is_free) written_.push_back(keys);
    return is_free;
  }

  // None of these disturbs other workloads if it is permitted.
  Request about_store() {
    constexpr std::uint64_t kAbsent = 987'654'321;  // as the id of a member
    pb::MemberUpdateRequest numbered;
    numbered.set_id(kAbsent);
    pb::AlarmRequest alarm;
    alarm.set_action(one_in(2) ? pb::AlarmRequest::GET : pb::AlarmRequest::DEACTIVATE);
    alarm.set_memberid(kAbsent);
    alarm.set_alarm(pb::NOSPACE);
    pb::CompactionRequest compaction;
    compaction.set_revision(-2);
    switch (below(7)) {
      case 0: return {"Maintenance/Alarm", alarm};
      case 1: return {"KV/Compact", compaction};
      case 2:
      case 3:
        return {pick({"Cluster/MemberRemove", "Cluster/MemberUpdate", "Cluster/MemberPromote",
                      "Maintenance/MoveLeader"}),
                numbered};
      case 4:
        if (one_in(2)) return grant(pick(kSharedLeases), 3);
        [[fallthrough]];
      default:
        return {
            pick({"Cluster/MemberAdd", "Cluster/MemberList", "Maintenance/Status",
                  "Maintenance/Hash", "Maintenance/HashKV", "Maintenance/Defragment",
                  "Maintenance/Snapshot", "Lease/LeaseLeases", "/dkv.v0.ClusterService/Status"}),
            pb::AuthStatusRequest()};
    }
  }

  void attach_as_root(Yield& yield) {
    for (const std::int64_t lease : kSharedLeases) {
      if (find_lease(lease) == nullptr) continue;
      pb::PutRequest put;
      put.set_key(draw_key());
      put.set_value(std::to_string(unique_number()));
      put.set_lease(lease);
      if (!is_ok(ask(yield, {"KV/Put", put}, referee_.root_token()))) return;
    }
  }

  void watch() {
    std::vector<Request> requests;
    for (int count = pick({1, 2, 4}); count > 0; --count) {
      pb::WatchRequest request;
      pb::WatchCreateRequest& create = *request.mutable_create_request();
      set_keys(create, kRead);
      if (one_in(12)) create.clear_key();
      if (one_in(2)) create.set_start_revision(draw_past());
      create.set_prev_kv(one_in(2));
      requests.emplace_back("Watch/Watch", request);
    }
    const Duration pause = one_in(3) ? up_to(milliseconds(400)) : Duration();
    stream(pick(context_.servers), requests, pause, token_);
  }

  // The token that has opened the session may have died since, and other users try it too.
  void use_session(Yield& yield) {
    if (sessions_.empty() || one_in(3)) {
      const CallResult opened =
          ask(yield, {"/plumbline.Retries/OpenClient", pb::OpenClientRequest()}, token_);
      if (!is_ok(opened)) return;
      sessions_.emplace_back(referee::parse<pb::OpenClientResponse>(opened.message).client_id(),
                             token_);
    }
    const auto [session, opener] = pick(sessions_);
    const Request put = filled<pb::PutRequest>("Put");
    for (const std::string& token : {opener, token_}) {
      client_.attempt(yield, server(), put.path, put.bytes, attempt_deadline(),
                      {{"token", token},
                       {"client-id", std::to_string(session)},
                       {"client-sequence", std::to_string(1 + below(3))}});
    }
  }

  // The referee sees a call of dkv.v0 that needs the same right.
  referee::Call begin_as_dkv(const std::string& method, const Bytes& key) {
    referee::Call call(referee_, server().node, method, token_);
    call.sent(naming(key).SerializeAsString());
    return call;
  }

  // A member refuses frames by the accounts that it has, so only the log shows a wrong refusal.
  void use_frames(Yield& yield) {
    const bool reads = one_in(4);
    const Bytes key = keys_for(reads ? kRead : kWrite, true).key;
    const Bytes value = std::to_string(unique_number());
    referee::Call call = begin_as_dkv(reads ? "KVStore/Get" : "KVStore/Put", key);
    client::KvClient map(context_.world, {.servers = {server()},
                                          .attempt_timeout = seconds(10),
                                          .pause_between_attempts = seconds(10),
                                          .name = value,
                                          .token = token_});
    const auto send = [&] {
      if (reads) return map.get(yield, key, attempt_deadline());
      switch (below(5)) {
        case 0: return map.put(yield, key, value, attempt_deadline());
        case 1: return map.append(yield, key, value, attempt_deadline());
        case 2: return map.remove(yield, key, attempt_deadline());
        default: return map.compare_and_swap(yield, key, std::nullopt, value, attempt_deadline());
      }
    };
    if (send().fate == client::Fate::kOk) call.received({});
  }

  void use_dkv(Yield& yield) {
    const bool reads = one_in(2);
    const Bytes key = keys_for(reads ? kRead : kWrite, true).key;
    const std::string method = reads ? "/dkv.v0.KVStore/Get" : "/dkv.v0.KVStore/Put";
    if (one_in(2)) {
      ask(yield, {method, naming(key)}, token_);
      return;
    }
    http1::Request request{.method = "GET", .path = "/v0/kv/key/" + encode_base64(key)};
    if (!reads) {
      request = {.method = "POST", .path = "/v0/kv"};
      request.body = R"({"key":")" + encode_base64(key) + R"("})";
    }
    if (!token_.empty()) request.headers.emplace_back("authorization", token_);
    referee::Call call = begin_as_dkv(method, key);
    const http1::Reply reply =
        http1::Client(context_.world, server().address).call(yield, request, attempt_deadline());
    if (reply.status == 200) return call.received({});
    for (const char* const error :
         {"key not found", "etcdserver: user name is empty", "etcdserver: invalid auth token",
          "etcdserver: permission denied"}) {
      if (reply.body.find(error) != Bytes::npos) call.ended({http2::GrpcCode::kUnknown, error});
    }
  }

  static pb::PutRequest naming(const Bytes& key) {
    pb::PutRequest request;
    request.set_key(key);
    return request;
  }

  std::string token_;              // of this operation
  std::vector<KeyRange> written_;  // by the request that is being drawn
  std::vector<std::pair<std::uint64_t, std::string>> sessions_;  // with their tokens
};

}  // namespace

std::unique_ptr<Node> make_permissions_client(ClientContext context) {
  return std::make_unique<PermissionsClient>(context);
}

}  // namespace plumbline::scenarios
