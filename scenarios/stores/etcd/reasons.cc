#include "scenarios/stores/etcd/reasons.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/etcd/state/machine.h"
#include "nodes/replica/replica.h"
#include "scenarios/stores/raft/reasons.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint32_t kHasSpaceAlarm = kFirstFlagOfStore;
constexpr std::uint32_t kHasCorruptAlarm = kFirstFlagOfStore << 1;
constexpr std::uint32_t kHasCompacted = kFirstFlagOfStore << 2;

void observe_state(const SimCluster& cluster, NodeId node, Facts& facts) {
  const auto* const member = dynamic_cast<replica::Replica*>(cluster.simulation().node(node));
  if (member == nullptr || member->core() == nullptr) return;
  const etcd::Machine& machine = etcd::machine_of(*member->group(GroupId(1)));
  if (machine.compacted() > 0) facts.flags |= kHasCompacted;
  const auto& alarms = machine.alarms();
  if (alarms.has(etcdserverpb::NOSPACE)) facts.flags |= kHasSpaceAlarm;
  if (alarms.has(etcdserverpb::CORRUPT)) facts.flags |= kHasCorruptAlarm;
}

// A repeated command gets the answer that the store has kept from an earlier attempt. So the
// request begins with the client's first attempt since its last definite answer.
bool had_alarm(const Refused& refused, std::uint32_t alarm) {
  if (refused.had(alarm)) return true;
  sim::Request whole = refused.request;
  for (const sim::Request& one : refused.cluster.simulation().ledger().requests()) {
    if (&one == &refused.request) break;
    if (one.client != whole.client || one.form != whole.form) continue;
    if (is_unanswered(one)) whole.began = std::min(whole.began, one.began);
    if (one.answer == marks::Answer::kServed || one.detail == whole.detail)
      whole.began = refused.request.began;
  }
  // That workload also repeats puts that were answered.
  if (refused.workload() == "permissions" && has_any_of(whole.form, {"/Put", "/kv/put"}))
    whole.began = {};
  return Refused{whole, refused.cluster, refused.check, refused.history}.had(alarm);
}

// etcd gives these refusals the code UNKNOWN. The referee judges each.
bool is_refusal_of_queue(const sim::Request& one) {
  return has_any_of(one.form, {"Lock/", "/lock/", "Election/", "/election/"}) &&
         has_any_of(one.detail, {"election: no", "session is expired", "lease not found",
                                 "must be provided", "permission denied", "user name is empty",
                                 "invalid auth token", "revision of auth store is old"});
}

// The referee has a model of these for all workloads. etcd's clients know them by their fixed
// texts.
bool is_refereed(const sim::Request& one) {
  return one.answer == marks::Answer::kDeclined &&
         (has_any_of(one.form, {".Auth/", "/auth/"}) ||
          has_any_of(one.detail,
                     {"auth token", "auth store is old", "authentication", "permission denied",
                      "user name", "required revision", "key not found", "lease not found",
                      "lease already exists", "duplicate key", "bad leader transferee"}));
}

}  // namespace

std::shared_ptr<const Reasons> mvcc_reasons() {
  Reasons own;
  own.observers = {observe_state};
  own.all = {
      {why::kSpaceAlarm, [](const Refused& one) { return had_alarm(one, kHasSpaceAlarm); }},
      {why::kCorruptAlarm, [](const Refused& one) { return had_alarm(one, kHasCorruptAlarm); }},
      {why::kMalformed, [](const Refused& one) { return one.workload() == "limits"; }},
      {why::kHistoryGone, [](const Refused& one) { return one.had(kHasCompacted); }},
      {why::kUnhealthy,
       [](const Refused& one) { return one.had(kHasLaggard) || was_unavailable(one); }},
  };
  const auto is_judged =
      judged_by_models({"accounts", "lease-calls", "limits", "members", "permissions"});
  own.has_model = [is_judged](const Refused& one) {
    return is_judged(one) || is_refusal_of_queue(one.request) || is_refereed(one.request);
  };
  return with_shared_reasons(std::move(own));
}

}  // namespace plumbline::scenarios
