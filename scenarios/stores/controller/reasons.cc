#include "scenarios/stores/controller/reasons.h"

#include <cstdint>
#include <utility>

#include "nodes/controller/node.h"
#include "scenarios/stores/raft/duties.h"
#include "scenarios/stores/raft/reasons.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint32_t kHasShortenedHistory = kFirstFlagOfStore;

void observe_history(const SimCluster& cluster, NodeId node, Facts& facts) {
  const auto* const own = dynamic_cast<const controller::Node*>(cluster.simulation().node(node));
  if (own != nullptr && own->core() != nullptr && own->summary().forgotten)
    facts.flags |= kHasShortenedHistory;
}

}  // namespace

std::shared_ptr<const Reasons> controller_reasons() {
  Reasons own;
  own.observers = {observe_history};
  own.all = {
      {"the history has lost revisions",
       {"keys change faster"},
       [](const Refused& one) { return one.had(kHasShortenedHistory, one.request.server); }},
      {"the server's disk was limited",
       {"too full to begin a backup"},
       [](const Refused& one) { return may_have_been_full(one.cluster, one.request.server); }},
      {"a fault or a change has hindered the server",
       {"the leader is not ready yet", "many keys are expiring"},
       was_unavailable},
  };
  own.has_model = judged_by_models(
      {"api"}, {"401 ", "403 ", "404 ", "410 ", "412 ", "token", "has no such key"});
  return with_shared_reasons(std::move(own));
}

}  // namespace plumbline::scenarios
