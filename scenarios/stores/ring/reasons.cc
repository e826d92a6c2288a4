#include "scenarios/stores/ring/reasons.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/ring/node.h"
#include "scenarios/stores/raft/duties.h"
#include "scenarios/stores/raft/reasons.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint32_t kLacksRing = kFirstFlagOfStore;
constexpr std::uint32_t kHasLongQueue = kFirstFlagOfStore << 1;

void observe_ring_node(const SimCluster& cluster, NodeId node, Facts& facts) {
  const auto* const own = dynamic_cast<const ring::Node*>(cluster.simulation().node(node));
  if (own == nullptr) return;
  if (own->local().is_full()) facts.flags |= kLacksSpace;
  if (own->local().has_long_queue()) facts.flags |= kHasLongQueue;
  if (own->local().stamp() == 0) facts.flags |= kLacksRing;
  if (own->local().record().identity != 0) facts.flags |= kHasIdentity;
  // A node goes by the last report of another one.
  const auto lacks_space = [own](const auto& range) {
    return own->remote().lacks_space(range.plan);
  };
  if (own->local().stamp() != 0 && may_have_been_full(cluster, NodeId()) &&
      std::ranges::any_of(own->local().layout().ranges(), lacks_space))
    facts.flags |= kLacksSpace;
}

bool had_all_requests(const Refused& refused) {
  return refused.had_rivals(
      std::int64_t{1} << refused.cluster.scenario().option("requests_log2"),
      [&](const sim::Request& one) { return one.server == refused.request.server; });
}

// A hint is stored one interval after its write has ended.
bool may_have_missed_write(const Refused& job) {
  const Scenario& scenario = job.cluster.scenario();
  sim::Request longer = job.request;
  longer.began.ns -=
      milliseconds(scenario.option("interval_ms") + scenario.option("timeout_ms")).ns;
  return Refused{longer, job.cluster, job.check, job.history}.had(kHasLongQueue) ||
         may_have_been_full(job.cluster, NodeId()) || was_unavailable(job);
}

}  // namespace

std::shared_ptr<const Reasons> ring_reasons() {
  Reasons own;
  own.observers = {observe_ring_node};
  own.all = {
      {why::kQueueFull, had_all_requests},
      {why::kNoRing,
       [](const Refused& one) {
         return one.had(kLacksRing, one.request.server) && was_unavailable(one);
       }},
      {why::kUnconfirmed, may_have_missed_write},
      {why::kCycle, [](const Refused& one) { return one.workload() == "routes"; }},
  };
  // The client of backups also asks the members of the discovery, which have none.
  own.has_model = [is_judged = judged_by_models({"registry", "routes"})](const Refused& one) {
    return is_judged(one) ||
           (one.request.form == "GET /v1/backup" && one.request.reasons.contains(why::kNotFound));
  };
  return with_shared_reasons(std::move(own));
}

}  // namespace plumbline::scenarios
