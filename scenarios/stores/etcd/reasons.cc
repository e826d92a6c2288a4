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

// duties.cc demands a cause for each alarm.
void observe_alarms(const SimCluster& cluster, NodeId node, Facts& facts) {
  const auto* const member = dynamic_cast<replica::Replica*>(cluster.simulation().node(node));
  if (member == nullptr || member->core() == nullptr) return;
  const auto& alarms = etcd::machine_of(*member->group(GroupId(1))).alarms();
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
  if (refused.workload() == "permissions" && whole.form.ends_with("/Put")) whole.began = {};
  return Refused{whole, refused.cluster, refused.check, refused.history}.had(alarm);
}

// etcd gives these refusals the code UNKNOWN. The referee judges each.
bool is_refusal_of_queue(const sim::Request& one) {
  return has_any_of(one.form, {"Lock/", "/lock/", "Election/", "/election/"}) &&
         has_any_of(one.detail, {"election: no", "session is expired", "lease not found",
                                 "must be provided", "permission denied", "user name is empty",
                                 "invalid auth token", "revision of auth store is old"});
}

// The referee has a model of these for all workloads.
bool is_refusal_of_accounts(const sim::Request& one) {
  return one.answer == marks::Answer::kDeclined && has_any_of(one.form, {".Auth/", "/auth/"});
}

}  // namespace

std::shared_ptr<const Reasons> mvcc_reasons() {
  Reasons own;
  own.observers = {observe_alarms};
  own.all = {
      {"the alarm NOSPACE was active",
       {"database space exceeded", "activated: NOSPACE", R"("health":"false")"},
       [](const Refused& one) { return had_alarm(one, kHasSpaceAlarm); }},
      {"the alarm CORRUPT was active",
       {"corrupt cluster", "activated: CORRUPT", R"("health":"false")"},
       [](const Refused& one) { return had_alarm(one, kHasCorruptAlarm); }},
      {"the limit on responses was small",
       {"response is too large", "too many for one message"},
       [](const Refused& one) { return one.cluster.scenario().option("limits") >= 2; }},
      {"the request was malformed",
       {"no message of its method"},
       [](const Refused& one) { return one.workload() == "limits"; }},
      {"a member was lagging or had a fault",
       {"unhealthy cluster", "in sync with leader"},
       [](const Refused& one) { return one.had(kHasLaggard) || has_lacked_nodes(one); }},
      {"a fault or a change has hindered the server",
       {"reaches no leader, so", "but its response"},
       was_unavailable},
  };
  const auto is_judged = judged_by_models(
      {"accounts", "lease-calls", "limits", "members", "permissions"},
      {"auth token", "auth store is old", "authentication", "permission denied", "user name",
       "the store has accounts", "cannot sign tokens", "required revision", "key not found",
       "lease not found", "lease already exists", "duplicate key", "no longer knows this client-id",
       "SESSION_UNKNOWN", "bad leader transferee"});
  own.has_model = [is_judged](const Refused& one) {
    return is_judged(one) || is_refusal_of_queue(one.request) ||
           is_refusal_of_accounts(one.request);
  };
  return with_shared_reasons(std::move(own));
}

}  // namespace plumbline::scenarios
