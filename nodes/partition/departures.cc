#include "nodes/partition/departures.h"

#include <string>
#include <utility>
#include <vector>

#include "nodes/base/why.h"
#include "nodes/raft/membership.h"

namespace plumbline::partition {
namespace {

const trace::Probe kRemovalRefused{"partition.removal_refused", trace::Probe::Need::kOptional};

// The member that the change takes away; member 0 if there is none.
mkv::Replica leaving_by(const Context& context, const raft::MemberChange& change) {
  const ReplicaId id = change.kind == raft::ChangeKind::kRemove ? change.id : change.replaces;
  mkv::Replica member;
  member.set_node(raft::node_of(context.node.core()->configuration(), id).value);
  if (member.node() != 0) member.set_member(id.value);
  return member;
}

bool replaces_disk(const raft::MemberChange& change, const mkv::Replica& leaving) {
  return change.kind == raft::ChangeKind::kAddVoter && change.node.value == leaving.node();
}

std::string advise_drain(const Context& context, const mkv::Replica& member,
                         const std::string& problem) {
  const std::string node = std::to_string(member.node());
  const bool has_planner = context.registry().state().planner() == mkv::ON;
  const char* const command = has_planner ? "members drain " : "partition drain ";
  return "node " + node + problem +
         "; add any new node with `plumbctl members add`, run `plumbctl " + command + node +
         "`, and try again";
}

// The replicas of a replaced disk are rebuilt from other copies. If there is none and the old disk
// still works, the replacement would throw the values away.
std::optional<std::string> problem_of_new_disk(Yield& yield, const Context& context, Router& router,
                                               const mkv::Replica& member) {
  const placement::Members members = context.committed_members();
  auto groups = placement::groups_on(context.registry(), member.member());
  std::erase_if(groups, [&](const mkv::Placement* one) {
    return one->replicas_size() - members.count_lost(one->replicas()) != 1;
  });
  if (groups.empty()) return std::nullopt;
  std::string problem = advise_drain(
      context, member, " still runs with the only replica of " + placement::names_of(groups));
  const mkv::Reply reply =
      router.send(yield, ping_of(member), context.after(context.options.patience));
  return reply.fate() == mkv::Reply::DONE ? std::optional(std::move(problem)) : std::nullopt;
}

}  // namespace

void change_members(Yield& yield, Context& context, Router& router, const Writer& writer,
                    const raft::ChangeMembers& change, replica::Done done) {
  using replica::Ended;
  replica::Group& group = *context.node.group(kRegistryGroup);
  if (!context.parts->leads(kRegistryGroup)) return group.change_members(change, std::move(done));
  const Instant deadline = context.after(context.options.patience);
  for (const raft::MemberChange& one : change.changes) {
    const mkv::Replica member = leaving_by(context, one);
    if (member.member() == 0 || !replaces_disk(one, member)) continue;
    if (!context.catch_up(yield, kRegistryGroup, deadline)) return done({.how = Ended::kNotReady});
    if (auto problem = problem_of_new_disk(yield, context, router, member))
      return done({.how = Ended::kInvalid, .detail = std::move(*problem)});
  }
  // Nothing suspends from here on, so no job can come between the check and the change.
  for (const raft::MemberChange& one : change.changes) {
    const mkv::Replica member = leaving_by(context, one);
    if (member.member() == 0 || replaces_disk(one, member)) continue;
    if (const auto groups = placement::groups_on(context.registry(), member.member());
        !groups.empty()) {
      context.world.trace.reached(kRemovalRefused);
      return done({.how = Ended::kInvalid,
                   .detail = advise_drain(context, member,
                                          " has replicas of " + placement::names_of(groups))});
    }
    // A job that has passed refuse_job() may still wait in the writer or in the log.
    if (writer.has_requests(kRegistryGroup) || group.applied() < group.core()->last_index())
      return done({.how = Ended::kNotReady});
  }
  group.change_members(change, std::move(done));
}

std::optional<mkv::Reply> refuse_job(const Context& context, const mkv::Job& job) {
  const auto members = context.members();
  for (const mkv::Replica& replica : job.replicas()) {
    const auto member = members.find(NodeId(replica.node()));
    const bool exists = replica.id() != 0;
    if (exists || (member != members.end() && member->second.member() == replica.member()))
      continue;
    return make_reply(mkv::Reply::EXHAUSTED,
                      "node " + std::to_string(replica.node()) +
                          because(why::kHindered, " has just been removed or replaced; try again"));
  }
  return std::nullopt;
}

std::optional<std::string> problem_of_unlogged(std::vector<const mkv::Placement*> groups) {
  std::erase_if(groups,
                [](const mkv::Placement* one) { return !placement::is_unlogged(one->shape()); });
  if (groups.empty()) return std::nullopt;
  return placement::names_of(groups) +
         " cannot move without a log; first run `plumbctl partition remove`, which keeps the "
         "values, and `add` with other --nodes";
}

std::optional<std::string> problem_of_drain(const Context& context, NodeId node) {
  const std::string by_hand = "`plumbctl partition drain " + std::to_string(node.value);
  if (context.registry().state().planner() != mkv::ON)
    return "the planner is not on; run `plumbctl partition resume`, or use " + by_hand + "`";
  auto others = context.members();
  auto groups = placement::groups_on(context.registry(), others.at(node).member());
  if (auto problem = problem_of_unlogged(groups)) return problem;
  std::erase_if(others, [&](const auto& one) {
    return one.first == node || context.registry().is_draining(one.second.member());
  });
  std::erase_if(groups, [&](const mkv::Placement* one) {
    return static_cast<std::size_t>(one->replicas_size()) <= others.size();
  });
  if (groups.empty()) return std::nullopt;
  return "too few nodes would be left for the replicas of " + placement::names_of(groups) +
         "; add a node, or give up a copy with " + by_hand + " --accept-loss`";
}

}  // namespace plumbline::partition
