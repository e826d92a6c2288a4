#include "nodes/replica/operator_changes.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "nodes/raft/membership.h"
#include "nodes/replica/member_guard.h"

namespace plumbline::replica {
namespace {

const trace::Probe kQuorumKept{"replica.change_refused_for_quorum", trace::Probe::Need::kOptional};

constexpr Duration kLookAtAnswersEvery = milliseconds(5);

// A node that has joined finds the others only through its log. So the entry that adds it also has
// the addresses of the first members, which until then were only in their flags.
void add_known_addresses(raft::ChangeMembers& change, const ReplicaOptions& options) {
  if (change.addresses.empty() || !options.nodes) return;
  for (const auto& [node, known] : options.nodes()) {
    if (!known.for_nodes.empty()) change.addresses.emplace(node, known.for_nodes);
  }
}

void pass_change_on(Group& group, raft::ChangeMembers change, Done done) {
  add_known_addresses(change, group.options());
  if (const auto* const guard = dynamic_cast<const MemberGuard*>(&group.state()))
    return guard->change_members(change, std::move(done));
  group.change_members(change, std::move(done));
}

Duration time_to_answer(const Group& group) {
  return group.options().raft.election_timeout + group.options().raft.grace();
}

std::optional<std::string> find_taken_address(const Group& group, const raft::ChangeMembers& change,
                                              Instant since) {
  if (!group.options().nodes || group.core()->leading() == nullptr) return std::nullopt;
  std::map<NodeId, NodeAddresses> known = group.options().nodes();
  for (const raft::Seat& seat : group.core()->configuration().seats) {
    for (const auto& [node, address] : change.addresses) {
      const std::string& present = known[seat.node].for_nodes;
      const bool collides = (node == seat.node) != (address == present);
      if (collides && !present.empty() && group.has_answered(seat.id, since)) {
        return "node " + std::to_string(seat.node.value) + " runs at " + present +
               "; give the new member a number and an address of its own";
      }
    }
  }
  return std::nullopt;
}

// Nothing also for a change that the core refuses by itself.
std::optional<std::string> find_lost_quorum(const Group& group, const raft::ChangeMembers& change,
                                            Instant since) {
  const raft::Raft& core = *group.core();
  if (!core.may_change_members()) return std::nullopt;
  const auto next = raft::change(core.configuration(), change.changes);
  if (!next || next->voters == core.configuration().voters) return std::nullopt;
  std::size_t silent = 0;
  std::string names;
  for (const ReplicaId id : next->voters) {
    // With `at_once`, the caller has asked not to wait for this replica.
    const auto is_forced = [id](const auto& one) { return one.id == id && one.at_once; };
    if (group.has_answered(id, since) || std::ranges::any_of(change.changes, is_forced)) continue;
    names += (silent++ == 0 ? "" : ", ") + std::to_string(raft::node_of(*next, id).value);
  }
  if (2 * silent < next->voters.size()) return std::nullopt;
  return "the store would have no quorum afterwards, because node " + names +
         " does not answer; start or remove that node first, or add --force";
}

}  // namespace

void change_for_operator(World& world, Group& group, raft::ChangeMembers change, bool is_forced,
                         Done done) {
  if (is_forced) return pass_change_on(group, std::move(change), std::move(done));
  // Only answers from now on count, because a member may have died a moment ago.
  const Instant asked = world.clock.now();
  world.tasks.spawn("check change", [&world, &group, asked, change = std::move(change),
                                     done = std::move(done)](Yield& yield) mutable {
    // An address is free only if its member has been silent for the whole time.
    const auto is_open = [&] {
      return find_lost_quorum(group, change, asked) ||
             find_taken_address(group, change, world.clock.now() - time_to_answer(group));
    };
    while (is_open() && world.clock.now() < asked + time_to_answer(group))
      world.tasks.sleep_until(yield, world.clock.now() + kLookAtAnswersEvery);
    std::optional<std::string> problem = find_lost_quorum(group, change, asked);
    if (!problem) problem = find_taken_address(group, change, asked);
    if (!problem) return pass_change_on(group, std::move(change), std::move(done));
    world.trace.reached(kQuorumKept);
    done({.how = Ended::kInvalid, .detail = std::move(*problem)});
  });
}

}  // namespace plumbline::replica
