#include "scenarios/stores/controller/reasons.h"

#include <cstdint>
#include <utility>

#include "nodes/controller/node.h"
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
      {why::kHistoryGone,
       [](const Refused& one) { return one.had(kHasShortenedHistory, one.request.server); }},
      {why::kNoRoomForBackup, was_disk_full},
  };
  own.has_model = judged_by_models({"api"}, {why::kDenied, why::kNotFound, why::kOutdated});
  return with_shared_reasons(std::move(own));
}

}  // namespace plumbline::scenarios
