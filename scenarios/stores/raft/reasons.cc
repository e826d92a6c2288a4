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

namespace plumbline::scenarios {
namespace {

void observe_machine(const SimCluster& cluster, NodeId node, Facts& facts) {
  if (!cluster.simulation().has_own_disk(node)) facts.flags |= kHasOtherDisk;
  if (!cluster.is_up(node)) facts.flags |= kIsStopping;
  if (cluster.disk_was_damaged(node) || cluster.disk_was_tormented(node))
    facts.flags |= kHasBadDisk;
}

void observe_leader(replica::Group& group, Facts& facts) {
  const raft::Raft& core = *group.core();
  const raft::Configuration& members = core.configuration();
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
}

void observe_replica(const SimCluster& cluster, NodeId node, Facts& facts) {
  auto* const member = dynamic_cast<replica::Replica*>(cluster.simulation().node(node));
  if (member == nullptr || member->core() == nullptr) return;
  replica::Group& group = *member->group(GroupId(1));
  const raft::Raft& core = *group.core();
  facts.term = core.term().value;
  facts.members = core.configuration_index().value;
  if (group.identity()) facts.flags |= kHasIdentity;
  if (raft::is_voter(core.configuration(), core.self())) facts.flags |= kIsVoter;
  if ((facts.flags & kIsVoter) != 0 || !raft::was_removed(core)) facts.leader = group.leader_node();
  const replica::SnapshotInbox* const inbox = group.snapshots().inbox();
  if (inbox != nullptr && inbox->index() > group.applied()) facts.flags |= kGetsSnapshot;
  if (member->waits_for_space()) facts.flags |= kLacksSpace;
  if (group.disk_is_full()) facts.flags |= kIsFull;
  if (core.leading() != nullptr) observe_leader(group, facts);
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

// A leader says so of a follower. A member says so of itself, which takes a fault or a small disk.
bool was_lagging(const Refused& refused) {
  const sim::Request& request = refused.request;
  return refused.had(kHasLaggard | kGetsSnapshot, request.server) || was_unavailable(refused) ||
         refused.cluster.excuses().may_lack_space(request.server, request.began, request.ended);
}

bool had_other_backups(const Refused& refused) {
  return refused.had_rivals(backup::Places::kCount, [](const sim::Request& one) {
    return has_any_of(one.form, {"/backup", "/Snapshot", "/snapshot"});
  });
}

std::vector<Reason> shared_reasons() {
  const auto at_server = [](FactFlag flag) {
    return [flag](const Refused& one) { return one.had(flag, one.request.server); };
  };
  return {
      {why::kDiskFull, was_disk_full},
      {why::kDiskFailed,
       [=](const Refused& one) { return at_server(kHasBadDisk)(one) && was_unavailable(one); }},
      {why::kOtherStore, was_other_store},
      {why::kStopping, at_server(kIsStopping)},
      {why::kNoLeader, has_lacked_leader},
      {why::kNotLeader, [](const Refused& one) { return has_lacked(one, kIsLeader); }},
      {why::kLearner, [](const Refused& one) { return has_lacked(one, kIsVoter); }},
      {why::kMembersChanging, at_server(kChangesMembers)},
      {why::kMembersChanged, have_members_changed},
      {why::kLaggard, was_lagging},
      {why::kBackupLimit, had_other_backups},
  };
}

}  // namespace

// A full node still answers reads.
bool was_disk_full(const Refused& refused) {
  const sim::Request& request = refused.request;
  const bool only_reads =
      request.form == "get" || has_any_of(request.form, {"/Range", "/range", "/Get", "/Scan",
                                                         "/Watch", "GET /v1/kv", "GET /kv"});
  return !only_reads &&
         refused.cluster.excuses().may_lack_space(NodeId(), request.began, request.ended);
}

bool was_unavailable(const Refused& refused) {
  return refused.check.may_be_unavailable(refused.request);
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
  for (Reason& one : shared_reasons()) own.all.push_back(std::move(one));
  // A member reads from its own state, so it waits for a snapshot of any size. A write that is in
  // its log can no longer be refused, so it waits for space. Liveness demands that both waits end.
  if (own.has_model) {
    own.has_model = [of_store = own.has_model](const Refused& one) {
      return of_store(one) || (one.request.reasons.contains(why::kLate) &&
                               (one.had(kGetsSnapshot, one.request.server) ||
                                (one.had(kLacksSpace, one.request.server) && was_disk_full(one))));
    };
  }
  return std::make_shared<const Reasons>(std::move(own));
}

}  // namespace plumbline::scenarios
