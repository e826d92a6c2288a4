#include "scenarios/stores/partition/reasons.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/partition/node.h"
#include "nodes/replica/hosted_groups.h"
#include "scenarios/stores/raft/duties.h"
#include "scenarios/stores/raft/reasons.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint32_t kHasJob = kFirstFlagOfStore;
constexpr std::uint32_t kHasNoPartition = kFirstFlagOfStore << 1;
constexpr std::uint32_t kHasFirstProtocol = kFirstFlagOfStore << 2;
constexpr std::uint32_t kEndsPartition = kFirstFlagOfStore << 3;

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
  if (!may_have_been_full(cluster, NodeId())) return;
  for (const GroupId group : own->hosted()->running()) {
    if (own->group(group)->lacks_space()) facts.flags |= kLacksSpace;
  }
}

// An empty bucket has admitted its rate within the last second, by a clock that may be slow.
bool has_exceeded_rate(const Refused& refused) {
  const bool is_control = refused.request.form.starts_with("/mkv.ControlPlane/");
  const auto was_admitted = [&](const sim::Request& one) {
    return !one.detail.ends_with("a second; try again") &&
           !one.detail.ends_with("connection refused") &&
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
  return may_fill_queue(refused) || drawn.option("entry_bits") < 20 ||
         drawn.cluster.open_proposals_max != ClusterSpec().open_proposals_max ||
         drawn.cluster.uncommitted_bytes != ClusterSpec().uncommitted_bytes;
}

// The client of backups asks for the partitions of a list, which may lag.
bool had_old_list(const Refused& refused) {
  sim::Request so_far = refused.request;
  so_far.began = {};
  return refused.workload() == "backups" && so_far.detail.starts_with("there is no partition ") &&
         Refused{so_far, refused.cluster, refused.check, refused.history}.had(kEndsPartition);
}

}  // namespace

std::shared_ptr<const Reasons> partition_reasons() {
  Reasons own;
  own.observers = {observe_registry};
  own.all = {
      {"the clients exceeded the rate", {"calls a second"}, has_exceeded_rate},
      {"the queue was short", {"open requests"}, may_fill_queue},
      {"a limit of the log was small", {"wait for the log"}, may_fill_log},
      {"the partitions were changing",
       {"another change is in progress", "the partitions are changing", "is being created"},
       [](const Refused& one) { return one.had(kHasJob); }},
      {"the server knew no partition",
       {"the store has no partitions", "the partitions are changing"},
       [](const Refused& one) { return one.had(kHasNoPartition, one.request.server); }},
      {"a member had the first protocol",
       {"the planner begins when", "upgrade all nodes"},
       [](const Refused& one) { return one.had(kHasFirstProtocol); }},
      {"a fault or a change has hindered the server",
       {"has begun and goes on", "does not answer", "has no majority", "was given up",
        "needs its other nodes", "missing most of its replicas", "no leader with a quorum",
        "own_replicas failed", "have not reported yet", "has just been removed", "too many backups",
        "snapshots; try again", "503 cannot read"},
       was_unavailable},
  };
  const auto is_judged = judged_by_models(
      {"partition-admin", "partition-exports", "partition-operator", "partition-requests",
       "partition-steerer"},
      {"bytes; the limit is", "can be read from position", "without the stage binlog"});
  own.has_model = [is_judged](const Refused& one) { return is_judged(one) || had_old_list(one); };
  return with_shared_reasons(std::move(own));
}

}  // namespace plumbline::scenarios
