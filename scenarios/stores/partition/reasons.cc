#include "scenarios/stores/partition/reasons.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/partition/node.h"
#include "scenarios/stores/raft/reasons.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint32_t kHasJob = kFirstFlagOfStore;
constexpr std::uint32_t kHasNoPartition = kFirstFlagOfStore << 1;
constexpr std::uint32_t kHasFirstProtocol = kFirstFlagOfStore << 2;
constexpr std::uint32_t kEndsPartition = kFirstFlagOfStore << 3;
constexpr std::uint32_t kHasOpenEntry = kFirstFlagOfStore << 4;

void observe_registry(const SimCluster& cluster, NodeId node, Facts& facts) {
  const auto* const own = dynamic_cast<const partition::Node*>(cluster.simulation().node(node));
  if (own == nullptr || own->core() == nullptr) return;
  for (const mkv::Job& job : own->registry().state().jobs()) {
    facts.flags |= kHasJob;
    if (job.kind() == mkv::Job::MERGE || job.kind() == mkv::Job::REMOVE)
      facts.flags |= kEndsPartition;
  }
  if (std::ranges::all_of(own->registry().placements(),
                          [](const auto& one) { return one.second.shape().id() == 0; }))
    facts.flags |= kHasNoPartition;
  if (own->group(GroupId(1))->protocol() == raft::kFirstProtocol) facts.flags |= kHasFirstProtocol;
  if (own->group(GroupId(1))->applied() < own->core()->last_index()) facts.flags |= kHasOpenEntry;
}

// The client of backups asks for the partitions of a list, which may lag behind the registry.
// During a split, it may also be ahead.
bool had_other_list(const Refused& refused) {
  sim::Request so_far = refused.request;
  so_far.began = {};
  return refused.workload() == "backups" && so_far.reasons.contains(why::kNotFound) &&
         (refused.had(kHasJob) ||
          Refused{so_far, refused.cluster, refused.check, refused.history}.had(kEndsPartition));
}

}  // namespace

std::shared_ptr<const Reasons> partition_reasons() {
  Reasons own;
  own.observers = {observe_registry};
  own.all = {
      // Among faults, the registry of the server may lack a change that has long ended.
      {why::kPartitionsChanging,
       [](const Refused& one) { return one.had(kHasJob) || was_unavailable(one); }},
      // Such an entry may place a replica on the member that is to leave. Among faults, it may
      // also wait before the log.
      {why::kMembersChanging,
       [](const Refused& one) {
         return one.had(kHasOpenEntry, one.request.server) || was_unavailable(one);
       }},
      {why::kNoPartition,
       [](const Refused& one) { return one.had(kHasNoPartition, one.request.server); }},
      {why::kOldProtocol, [](const Refused& one) { return one.had(kHasFirstProtocol); }},
  };
  const auto is_judged =
      judged_by_models({"partition-admin", "partition-exports", "partition-operator",
                        "partition-requests", "partition-steerer"});
  own.has_model = [is_judged](const Refused& one) { return is_judged(one) || had_other_list(one); };
  return with_shared_reasons(std::move(own));
}

}  // namespace plumbline::scenarios
