#include "scenarios/stores/raft/reasons.h"

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/base/ledger_marks.h"
#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/replica.h"
#include "nodes/service/backup/places.h"
#include "scenarios/run/cause_check.h"
#include "scenarios/stores/raft/duties.h"
#include "sim/disk_state.h"

namespace plumbline::scenarios {
namespace {

void observe_machine(const SimCluster& cluster, NodeId node, Facts& facts) {
  const sim::Simulation& simulation = cluster.simulation();
  const std::int64_t most = cluster.scenario().cluster.clients_max.low;
  if (most != 0 && std::ssize(simulation.connections_of(node)) >= most)
    facts.flags |= kAtConnectionLimit;
  if (!simulation.has_own_disk(node)) facts.flags |= kHasOtherDisk;
  if (!cluster.is_up(node)) facts.flags |= kIsStopping;
  if (cluster.disk_was_damaged(node) || cluster.disk_was_tormented(node))
    facts.flags |= kHasBadDisk;
}

void observe_leader(const SimCluster& cluster, replica::Group& group, Facts& facts) {
  const raft::Raft& core = *group.core();
  const raft::Configuration& members = core.configuration();
  const ClusterSpec& drawn = cluster.scenario().cluster;
  facts.flags |= kIsLeader;
  if (core.leading()->transfer.to || core.term_at(core.commit()) != core.term() ||
      (facts.flags & kIsVoter) == 0)
    facts.leader = {};
  if (core.configuration_index() > group.applied() || members.joint())
    facts.flags |= kChangesMembers;
  for (const raft::Progress& peer : core.leading()->peers) {
    if (peer.in_doubt || (!peer.caught_up && raft::find_learner(members, peer.id) != nullptr))
      facts.flags |= kHasLaggard;
  }
  // No workload reaches the default limit on bytes.
  const bool may_exceed_bytes = core.last_index() > std::min(core.commit(), core.durable_index()) &&
                                drawn.uncommitted_bytes != ClusterSpec().uncommitted_bytes;
  if (may_exceed_bytes || group.log_is_long() ||
      std::cmp_greater_equal(group.requests().waiting_commands(), drawn.open_proposals_max.low))
    facts.flags |= kHasBacklog;
}

void observe_replica(const SimCluster& cluster, NodeId node, Facts& facts) {
  auto* const member = dynamic_cast<replica::Replica*>(cluster.simulation().node(node));
  if (member == nullptr || member->core() == nullptr) return;
  replica::Group& group = *member->group(GroupId(1));
  const raft::Raft& core = *group.core();
  facts.term = core.term().value;
  facts.members = core.configuration_index().value;
  if (group.lacks_space()) facts.flags |= kLacksSpace;
  if (group.backlog_exceeds_space()) facts.flags |= kHasBacklog;
  if (group.identity()) facts.flags |= kHasIdentity;
  if (raft::is_voter(core.configuration(), core.self())) facts.flags |= kIsVoter;
  if ((facts.flags & kIsVoter) != 0 || !raft::was_removed(core)) facts.leader = group.leader_node();
  if (core.leading() != nullptr) observe_leader(cluster, group, facts);
}

bool has_lacked(const Refused& refused, FactFlag flag) {
  return std::ranges::any_of(refused.facts(refused.request.server),
                             [flag](Facts one) { return (one.flags & flag) == 0; });
}

// Otherwise the server has followed one leader all the time, which was ready for commands.
bool has_lacked_leader(const Refused& refused) {
  const std::vector<Facts> own = refused.facts(refused.request.server);
  const NodeId leader = own.empty() ? NodeId() : own.front().leader;
  const auto differs = [&](Facts one) {
    return one.leader != leader || one.term != own.front().term;
  };
  return (!leader || std::ranges::any_of(own, differs) ||
          std::ranges::any_of(refused.facts(leader), differs)) &&
         was_unavailable(refused);
}

bool is_change_of_members(const sim::Request& one) {
  return has_any_of(one.form, {"Cluster/Member", "/cluster/member/"}) &&
         !has_any_of(one.form, {"List", "list"});
}

bool have_members_changed(const Refused& refused) {
  sim::Request since_list = refused.request;
  for (const sim::Request& one : refused.cluster.simulation().ledger().requests()) {
    if (&one == &refused.request) break;
    if (one.client != since_list.client || one.answer != marks::Answer::kServed) continue;
    if (has_any_of(one.form, {"MemberList", "/member/list"}) ||
        (one.form == "status" && one.server == since_list.server))
      since_list.began = one.began;
  }
  const Refused whole{since_list, refused.cluster, refused.check, refused.history};
  std::set<std::uint64_t> versions;
  for (const Facts& one : whole.facts()) {
    if ((one.flags & kIsLeader) != 0) versions.insert(one.members);
  }
  return versions.size() > 1 || whole.had(kChangesMembers | kHasLaggard) ||
         whole.had_rivals(1, [](const sim::Request& one) {
           return one.answer != marks::Answer::kDeclined && is_change_of_members(one);
         });
}

// A client that has first met the disk of another store keeps to that store.
bool was_other_store(const Refused& refused) {
  sim::Request so_far = refused.request;
  so_far.began = {};
  return has_lacked(refused, kHasIdentity) ||
         Refused{so_far, refused.cluster, refused.check, refused.history}.had(kHasOtherDisk);
}

bool was_overloaded(const Refused& refused) {
  return refused.had(kHasBacklog) ||
         (is_change_of_members(refused.request) && refused.had_rivals(1, is_change_of_members));
}

bool had_open_calls(const Refused& refused, std::int64_t most) {
  return most != 0 &&
         refused.had_rivals(
             most, [&](const sim::Request& one) { return one.server == refused.request.server; },
             seconds(1));
}

// Several such values can exceed the limit of a message.
bool has_long_values(const Refused& refused) {
  return std::ranges::any_of(refused.cluster.scenario().workloads, [](const WorkloadSpec& one) {
    return one.value_bytes.low >= 256 << 10;
  });
}

// The segments on the disk have at least the bytes of all entries since a snapshot.
bool has_long_log(const Refused& job) {
  const sim::Simulation& simulation = job.cluster.simulation();
  const auto& member = dynamic_cast<const replica::Replica&>(*simulation.node(job.request.server));
  std::uint64_t bytes = 0;
  for (const auto& [path, name] : simulation.disk(job.request.server).names()) {
    if (path.starts_with("log/") && !name.is_directory()) bytes += name.file->reserved();
  }
  return std::ranges::any_of(member.fixed_groups(), [bytes](const auto& one) {
    const replica::Group& group = *one.second;
    const replica::ReplicaOptions& limits = group.options();
    const auto exceeds = [](std::uint64_t amount, std::uint64_t most) {
      return most != 0 && amount >= most;
    };
    return group.core() != nullptr &&
           (exceeds(group.applied().value -
                        std::min(group.core()->snapshot().index, group.applied()).value,
                    limits.snapshot_log_entries) ||
            exceeds(bytes, limits.snapshot_log_bytes) || exceeds(bytes, limits.log_bytes_max / 4));
  });
}

std::vector<Reason> reasons_of_machines() {
  return {
      {why::kDiskFull, was_disk_full},
      {why::kMemoryFull,
       [](const Refused& one) {
         return one.cluster.scenario().cluster.memory_kib.low != 0 && was_unavailable(one);
       }},
      {why::kDiskFailed,
       [](const Refused& one) {
         return one.had(kHasBadDisk, one.request.server) && was_unavailable(one);
       }},
      {why::kConnectionLimit,
       [](const Refused& one) { return one.had(kAtConnectionLimit, one.request.server); }},
      {why::kCallLimit,
       [](const Refused& one) {
         return had_open_calls(one, one.cluster.scenario().cluster.calls_max.low);
       }},
      {why::kBackupLimit,
       [](const Refused& one) { return had_open_calls(one, backup::Places::kCount); }},
      {why::kLargeMessage, has_long_values},
      {why::kOtherStore, was_other_store},
      {why::kStopping, [](const Refused& one) { return one.had(kIsStopping, one.request.server); }},
  };
}

std::vector<Reason> reasons_of_groups() {
  return {
      {why::kNoLeader, has_lacked_leader},
      {why::kNotLeader, [](const Refused& one) { return has_lacked(one, kIsLeader); }},
      {why::kLearner, [](const Refused& one) { return has_lacked(one, kIsVoter); }},
      {why::kBacklog, was_overloaded},
      {why::kMembersChanging,
       [](const Refused& one) { return one.had(kChangesMembers, one.request.server); }},
      {why::kMembersChanged, have_members_changed},
      {why::kLaggard, [](const Refused& one) { return one.had(kHasLaggard, one.request.server); }},
      {why::kNodesMissing, has_lacked_nodes},
      {why::kNoMajority, was_unavailable},
      {why::kStillRunning, was_unavailable},
      {why::kHindered, was_unavailable},
      {why::kLongLog, has_long_log},
  };
}

}  // namespace

// A node stays full for a moment after the fault, until it has its reserve again.
bool was_disk_full(const Refused& refused) {
  const sim::Request& request = refused.request;
  const bool only_reads =
      request.form == "get" || has_any_of(request.form, {"/Range", "/range", "/Get", "/Scan",
                                                         "/Watch", "GET /v1/kv", "GET /kv"});
  return !only_reads && refused.had(kLacksSpace) && may_have_been_full(refused.cluster, NodeId());
}

bool was_unavailable(const Refused& refused) {
  return refused.check.may_be_unavailable(refused.request);
}

bool has_lacked_nodes(const Refused& refused) {
  return refused.check.may_lack_nodes(refused.request);
}

std::function<bool(const Refused&)> judged_by_models(std::vector<std::string> workloads,
                                                     std::vector<Why> reasons) {
  workloads.insert(workloads.end(), {"monitor", "operator", "unauthorised"});
  reasons.push_back(why::kByModel);
  return [workloads = std::move(workloads), reasons = std::move(reasons)](const Refused& one) {
    return one.request.answer == marks::Answer::kDeclined &&
           (std::ranges::count(workloads, one.workload()) != 0 ||
            has_any_reason(one.request, reasons));
  };
}

void report_unforeseen_refusal(const Server& server, const std::string& answer) {
  marks::begin_request(&answer, server.address.host, "a change of members");
  marks::give_reason(&answer, why::kMembersChanged);
  marks::end_request(&answer, marks::Answer::kDeclined,
                     "a refusal that the listed members do not explain: " + answer);
}

std::shared_ptr<const Reasons> with_shared_reasons(Reasons own) {
  own.observers.insert(own.observers.begin(), {observe_machine, observe_replica});
  for (const std::vector<Reason>& shared : {reasons_of_machines(), reasons_of_groups()})
    own.all.insert(own.all.end(), shared.begin(), shared.end());
  return std::make_shared<const Reasons>(std::move(own));
}

}  // namespace plumbline::scenarios
