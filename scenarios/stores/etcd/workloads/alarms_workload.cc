// An operator who raises alarms, tries what they forbid, and clears them. The operator also frees
// space when a member has reached its quota.
//
// Each raised alarm names a new, invented member. So a late request about an earlier alarm cannot
// change the present one.

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "network/etcd/dkv.pb.h"
#include "nodes/client/kv_client.h"
#include "scenarios/stores/etcd/clients/judging_loop.h"
#include "scenarios/stores/etcd/workloads/workloads.h"

namespace plumbline::scenarios {
namespace {

namespace pb = etcdserverpb;

class AlarmsClient : public JudgingLoop {
 public:
  explicit AlarmsClient(ClientContext context)
      : JudgingLoop(context), quota_(context.scenario.option("quota_kib") << 10) {}

 private:
  using Raised = std::pair<pb::AlarmType, std::uint64_t>;  // with its member

  static constexpr const char* kAlarms = "alarms";
  static constexpr const char* kQuota = "quota";

  void act(Yield& yield) override {
    puts_ = 0;
    move_to_any_server();
    const bool is_last =
        context_.faults_over ||
        std::cmp_greater_equal(context_.slot.next_operation, context_.slot.spec.operations.high);
    if (held_ && (is_last || one_in(3))) clear(yield, *std::exchange(held_, {}), /*was_held=*/true);
    if (!clear_others(yield) || is_last) return;
    const Raised next{one_in(3) ? pb::CORRUPT : pb::NOSPACE, unique_number()};
    if (!held_ && one_in(12) && send(yield, pb::AlarmRequest::ACTIVATE, next)) held_ = next;
    if (!held_) return;
    check_reports(yield);
    try_forbidden(yield);
    try_permitted(yield);
  }

  void end(Yield& yield) override {
    next_operation();
    // Lists come from each member, and a member that answers clears what is left.
    held_.reset();
    for (bool is_listed = false; !is_listed; sleep(yield, milliseconds(100))) {
      for (std::size_t at = 0; at < context_.servers.size(); ++at) {
        store_.client().move_to(at);
        is_listed |= clear_others(yield);
      }
    }
    ask(yield, range(0));
    expect_repeatedly(yield, kQuota, "takes writes beyond its quota, or refuses them below it",
                      [&] { return follows_quota(yield); });
    clear_others(yield);
  }

  std::optional<std::set<Raised>> send(Yield& yield, pb::AlarmRequest::AlarmAction action,
                                       Raised alarm) {
    pb::AlarmRequest request;
    request.set_action(action);
    request.set_alarm(alarm.first);
    request.set_memberid(alarm.second);
    const auto response = ask_here<pb::AlarmResponse>(yield, "Maintenance/Alarm", request);
    if (!response) return std::nullopt;
    std::set<Raised> all;
    for (const pb::AlarmMember& one : response->alarms()) all.emplace(one.alarm(), one.memberid());
    return all;
  }

  void clear(Yield& yield, Raised alarm, bool was_held) {
    const auto cleared = send(yield, pb::AlarmRequest::DEACTIVATE, alarm);
    if (!cleared || !was_held) return;
    expect(*cleared == std::set{alarm}, kAlarms, "has not found the alarm that it should clear");
    cleared_.insert(alarm);
  }

  // Returns false if the server has not listed the alarms.
  bool clear_others(Yield& yield) {
    const auto listed = send(yield, pb::AlarmRequest::GET, {});
    if (!listed) return false;
    expect(!held_ || listed->contains(*held_), kAlarms, "has lost an alarm that was not cleared");
    for (const Raised& alarm : *listed) {
      expect(!cleared_.contains(alarm), kAlarms, "lists an alarm again that was cleared");
      const std::uint64_t owner = alarm.second / kInventedMembersFrom;
      const bool is_quota = owner == 0 && alarm.first == pb::NOSPACE;
      // A member also lists its own full disk.
      expect(!is_quota || quota_ != 0 || may_be_full(), kQuota,
             "lists NOSPACE, although there is no quota and no full disk");
      if (is_quota) free_space(yield, alarm.second);
      if (is_quota || (owner == context_.slot.id && alarm != held_))
        clear(yield, alarm, /*was_held=*/false);
    }
    return true;
  }

  // A replaced member has another number than its node. Then this frees space on the wrong node.
  void free_space(Yield& yield, std::uint64_t member) {
    if (context_.faults_over) return;
    ask(yield, range(0));
    store_.compact(yield, past(0));
    store_.client().call_at(yield, context_.servers[(member - 1) % context_.servers.size()],
                            "/etcdserverpb.Maintenance/Defragment", "");
  }

  void check_reports(Yield& yield) {
    const pb::AlarmType type = one_in(2) ? pb::NOSPACE : pb::CORRUPT;
    if (const auto listed = send(yield, pb::AlarmRequest::GET, {type, 0}))
      expect(listed->contains(*held_) == (type == held_->first), kAlarms,
             "lists the wrong alarms for " + pb::AlarmType_Name(type));
    const std::string name = pb::AlarmType_Name(held_->first);
    const std::string other = held_->first == pb::NOSPACE ? "CORRUPT" : "NOSPACE";
    const http1::Request probe{
        .method = "GET",
        .path = one_in(2) ? "/health" : "/readyz",
        .query = one_in(2) ? "serializable=true&include=quota" : "include=quota&exclude=" + other};
    expect_repeatedly(yield, kAlarms, "does not show " + name + " in Status or " + probe.path, [&] {
      if (!send(yield, pb::AlarmRequest::GET, {})) return true;
      const auto status =
          ask_here<pb::StatusResponse>(yield, "Maintenance/Status", pb::StatusRequest());
      const std::string text = "memberID:" + std::to_string(held_->second) + " alarm:" + name + " ";
      if (status && std::count(status->errors().begin(), status->errors().end(), text) != 1)
        return false;
      return fetch_here(yield, probe).status != 200;
    });
  }

  KvRequest in_transactions(KvRequest request) {
    for (auto depth = roll(3); depth > 0; --depth) {
      KvRequest txn{.kind = RequestKind::kTxn, .then = {range(0)}};
      const bool fails = one_in(2);
      if (fails) txn.compares = {{.keys = {key(0), {}}, .operand = -1}};
      (fails ? txn.otherwise : txn.then).push_back(std::move(request));
      request = std::move(txn);
    }
    return request;
  }

  KvRequest any_delete() {
    return in_transactions({.kind = RequestKind::kDelete, .keys = {key(chosen()), {}}});
  }

  void try_forbidden(Yield& yield) {
    const KvRequest write = put(chosen(), puts_++);
    const auto refuse = [&](bool is_done, const std::string& what) {
      expect(!is_done, kAlarms,
             "has executed " + what + " under " + pb::AlarmType_Name(held_->first));
    };
    const std::int64_t kind = roll(held_->first == pb::CORRUPT ? 7 : 5);
    if (kind >= 5) return refuse(store_.ask(yield, any_delete()).has_value(), "a delete");
    if (kind >= 3) return refuse(store_.ask(yield, in_transactions(write)).has_value(), "a put");
    if (kind == 2) {
      pb::LeaseGrantRequest grant;
      grant.set_id(unique_number());
      grant.set_ttl(2);
      return refuse(ask_here<pb::LeaseGrantResponse>(yield, "Lease/LeaseGrant", grant).has_value(),
                    "a grant");
    }
    refuse(put_by_other_protocol(yield, write), "a put of dkv.v0 or of the map");
  }

  // It is recorded with an unknown outcome. Returns true if it has succeeded.
  bool put_by_other_protocol(Yield& yield, const KvRequest& write) {
    const std::size_t index = context_.recorder.invoked(context_.slot.id, checker::Function::kKv,
                                                        "", {checker::mvcc::to_value(write)});
    dkv::v0::PutRequest request;
    request.set_key(Bytes(write.keys.key));
    request.set_value(Bytes(write.value.text()));
    client::KvClient map(context_.world, {.servers = context_.servers,
                                          .name = std::to_string(++map_clients_),
                                          .token = store_.client().token()});
    const bool is_done =
        one_in(2) ? call_here(yield, "/dkv.v0.KVStore/Put", request.SerializeAsString()).fate ==
                        CallResult::Fate::kOk
                  : map.put(yield, request.key(), request.value(), call_options().deadline).fate ==
                        client::Fate::kOk;
    context_.recorder.answered(index, checker::Outcome::kUnknown);
    return is_done;
  }

  bool may_be_full() const {
    Umpire* const umpire = context_.recorder.umpire();
    const TrueTime asked{context_.recorder.now().ns -
                         milliseconds(context_.slot.spec.timeout_ms).ns};
    if (umpire != nullptr) return umpire->excuses(Excuse::kNoSpace, NodeId(), asked);
    return std::ranges::count(context_.scenario.faults, FaultKind::kDiskFull, &Fault::kind) != 0;
  }

  bool was_refused_by_alarm() const {
    return recorded_error().ends_with("database space exceeded") && !may_be_full();
  }

  void try_permitted(Yield& yield) {
    if (held_->first != pb::NOSPACE) return;
    if (one_in(4)) {
      store_.compact(yield, past(20));
    } else {
      ask(yield, any_delete());
    }
    expect(!was_refused_by_alarm(), kAlarms, "has refused to free space under NOSPACE");
  }

  // Zero if the server has not answered.
  std::int64_t size_here(Yield& yield) {
    return ask_here<pb::StatusResponse>(yield, "Maintenance/Status", pb::StatusRequest())
        .value_or(pb::StatusResponse())
        .dbsize();
  }

  bool follows_quota(Yield& yield) {
    constexpr std::int64_t kBytesOfWriteMax = 8 << 10;
    if (!clear_others(yield)) return true;
    const NodeId asked = server().node;
    const std::int64_t size = size_here(yield);
    if (quota_ != 0 && size > quota_) {
      if (store_.ask(yield, put(0, puts_++))) return server().node != asked;
      // The member must also notice writes that it does not check when they arrive.
      if (!clear_others(yield) || !put_by_other_protocol(yield, put(0, puts_++))) return true;
      sleep(yield, milliseconds(700));
      const auto listed = send(yield, pb::AlarmRequest::GET, {pb::NOSPACE, 0});
      return !listed || !listed->empty();
    }
    if (store_.ask(yield, put(0, puts_++)) || !was_refused_by_alarm()) return true;
    const auto listed = send(yield, pb::AlarmRequest::GET, {pb::NOSPACE, 0});
    if (!listed || size == 0 || server().node != asked) return true;
    if (listed->contains({pb::NOSPACE, asked.value})) return size + kBytesOfWriteMax > quota_;
    return !listed->empty();
  }

  const std::int64_t quota_;
  std::optional<Raised> held_;  // it is certainly raised
  std::set<Raised> cleared_;
  int map_clients_ = 0;
  int puts_ = 0;  // of this operation
};

}  // namespace

std::unique_ptr<Node> make_alarms_client(ClientContext context) {
  return std::make_unique<AlarmsClient>(context);
}

}  // namespace plumbline::scenarios
