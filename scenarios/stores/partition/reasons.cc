#include "scenarios/stores/partition/reasons.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/partition/node.h"
#include "nodes/replica/hosted_groups.h"
#include "scenarios/stores/partition/step_reasons.h"
#include "scenarios/stores/raft/duties.h"
#include "scenarios/stores/raft/reasons.h"
#include "sim/disk_state.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint32_t kHasJob = kFirstFlagOfStore;
constexpr std::uint32_t kHasNoPartition = kFirstFlagOfStore << 1;
constexpr std::uint32_t kHasFirstProtocol = kFirstFlagOfStore << 2;
constexpr std::uint32_t kEndsPartition = kFirstFlagOfStore << 3;
constexpr std::uint32_t kHasSetAside = kFirstFlagOfStore << 4;

void observe_registry(const SimCluster& cluster, NodeId node, Facts& facts) {
  if (cluster.simulation().disk(node).names().contains("aside")) facts.flags |= kHasSetAside;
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
  if (!may_have_been_full(cluster, NodeId())) return;
  for (const GroupId group : own->hosted()->running()) {
    if (own->group(group)->lacks_space()) facts.flags |= kLacksSpace;
  }
}

// An empty bucket has admitted its rate within the last second, by a clock that may be slow.
bool has_exceeded_rate(const Refused& refused) {
  const bool is_control = refused.request.form.starts_with("/mkv.ControlPlane/");
  const auto was_admitted = [&](const sim::Request& one) {
    return !has_any_reason(one, {why::kRate, why::kUnreachable}) &&
           one.form.starts_with(is_control ? "/mkv.ControlPlane/" : "/mkv.DataPlane/");
  };
  const std::int64_t rate =
      refused.cluster.scenario().option(is_control ? "control_rate" : "data_rate");
  return refused.had_rivals(rate - 1, was_admitted, seconds(2));
}

// A queue also has decisions and steps, which no client has sent.
bool may_fill_queue(const Refused& refused) {
  return refused.cluster.scenario().option("queue") < 1'000;
}

bool may_fill_log(const Refused& refused) {
  const Scenario& drawn = refused.cluster.scenario();
  return refused.had(kHasBacklog) || may_fill_queue(refused) || drawn.option("entry_bits") < 20 ||
         drawn.cluster.open_proposals_max != ClusterSpec().open_proposals_max ||
         drawn.cluster.uncommitted_bytes != ClusterSpec().uncommitted_bytes;
}

// The invariant `healthy-member-stays` demands a cause if a node gives up its data.
bool may_have_lost_member(const Refused& job) {
  sim::Request so_far = job.request;
  so_far.began = {};
  return Refused{so_far, job.cluster, job.check, job.history}.had(kHasSetAside) ||
         may_have_replaced_member(job.cluster) ||
         std::ranges::any_of(job.cluster.simulation().ledger().requests(),
                             [](const sim::Request& one) { return one.form == "change-members"; });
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
      {why::kRate, has_exceeded_rate},
      {why::kQueueFull, may_fill_queue},
      {why::kReplicaLost, may_have_lost_member},
      {why::kBacklog, may_fill_log},
      {why::kPartitionsChanging, [](const Refused& one) { return one.had(kHasJob); }},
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
