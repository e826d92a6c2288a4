#include "scenarios/stores/ring/reasons.h"

#include <cstdint>
#include <utility>

#include "nodes/ring/node.h"
#include "scenarios/stores/raft/reasons.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint32_t kLacksRing = kFirstFlagOfStore;

void observe_ring_node(const SimCluster& cluster, NodeId node, Facts& facts) {
  const auto* const own = dynamic_cast<const ring::Node*>(cluster.simulation().node(node));
  if (own == nullptr) return;
  if (own->local().stamp() == 0) facts.flags |= kLacksRing;
  if (own->local().record().identity != 0) facts.flags |= kHasIdentity;
}

}  // namespace

std::shared_ptr<const Reasons> ring_reasons() {
  Reasons own;
  own.observers = {observe_ring_node};
  own.all = {
      {why::kNoRing,
       [](const Refused& one) {
         return one.had(kLacksRing, one.request.server) && was_unavailable(one);
       }},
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
