#include "nodes/etcd/members/member_list.h"

#include <algorithm>
#include <array>
#include <string>

#include "nodes/etcd/members/url.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/raft/membership.h"

namespace plumbline::etcd {
namespace {

constexpr std::uint32_t kLookedBackMax = 10'000;  // an operator may choose any number for a replica

// A node that has healed is a voter before it has published itself. Until then, the record of its
// former replica stands for it: the last one with the node's address, or its default name.
const etcdserverpb::Member* find_former(const replica::Group& group,
                                        const raft::Configuration& configuration, ReplicaId id) {
  const auto* const seat = std::ranges::find(configuration.seats, id, &raft::Seat::id);
  if (records_of(group).find(id) != nullptr || seat == configuration.seats.end() || !seat->start)
    return nullptr;
  const auto is_of_node = [&, &nodes = group.options().nodes](const etcdserverpb::Member& one) {
    if (!nodes) return one.name() == "n" + std::to_string(seat->node.value);
    return !one.peerurls().empty() &&
           one.peerurls(0).ends_with("//" + nodes()[seat->node].for_nodes);
  };
  for (ReplicaId earlier(id.value - 1); earlier && id.value - earlier.value < kLookedBackMax;
       --earlier.value) {
    const etcdserverpb::Member* const known = records_of(group).find(earlier);
    if (known == nullptr || !is_of_node(*known)) continue;
    return raft::is_member(configuration, earlier) ? nullptr : known;
  }
  return nullptr;
}

bool is_of_another(const std::string& url, const etcdserverpb::Member& member,
                   const std::vector<etcdserverpb::Member>& members) {
  return std::ranges::any_of(members, [&](const etcdserverpb::Member& other) {
    return other.id() != member.id() && share_an_address(other.peerurls(), std::array{url});
  });
}

}  // namespace

const Members& records_of(const replica::Group& group) { return machine_of(group).members(); }

std::optional<raft::Configuration> applied_configuration(const replica::Group& group) {
  const raft::Raft& core = *group.core();
  const LogIndex applied = group.applied();
  if (!applied || applied < core.base().index || applied > core.last_index()) return std::nullopt;
  if (core.configuration_index() <= applied) return core.configuration();
  return core.meta_at(applied).configuration;
}

std::vector<etcdserverpb::Member> list_members(const replica::Group& group,
                                               const raft::Configuration& configuration) {
  std::vector<etcdserverpb::Member> members;
  for (const ReplicaId id : raft::members_of(configuration)) {
    etcdserverpb::Member& member = members.emplace_back();
    if (const etcdserverpb::Member* known = records_of(group).find(id)) member = *known;
    member.set_id(id.value);
    const raft::Learner* const learner = raft::find_learner(configuration, id);
    member.set_islearner(learner != nullptr && !learner->promote);
  }
  for (etcdserverpb::Member& member : members) {
    const ReplicaId id(static_cast<std::uint32_t>(member.id()));
    const etcdserverpb::Member* const former = find_former(group, configuration, id);
    if (former == nullptr) continue;
    member.set_name(former->name());
    // While the node was no member, its URLs were free for others.
    for (const std::string& url : former->peerurls()) {
      if (!is_of_another(url, member, members)) member.add_peerurls(url);
    }
  }
  return members;
}

std::vector<etcdserverpb::Member> list_for_clients(const replica::Group& group,
                                                   const raft::Configuration& configuration) {
  std::vector<etcdserverpb::Member> members;
  for (etcdserverpb::Member& member : list_members(group, configuration)) {
    const ReplicaId id(static_cast<std::uint32_t>(member.id()));
    const NodeId node = raft::node_of(configuration, id);
    if (std::ranges::find(configuration.seats, node, &raft::Seat::node)->id != id) continue;
    if (const etcdserverpb::Member* former = find_former(group, configuration, id))
      *member.mutable_clienturls() = former->clienturls();
    members.push_back(std::move(member));
  }
  return members;
}

std::optional<membership::Roster> roster_of(const replica::Group& group) {
  const std::optional<raft::Configuration> configuration = applied_configuration(group);
  if (!configuration || configuration->voters.empty()) return std::nullopt;
  membership::Roster roster;
  roster.set_identity(group.identity().value);
  roster.set_index(group.applied().value);
  roster.set_next_id(configuration->next_id.value);
  for (const etcdserverpb::Member& member : list_members(group, *configuration)) {
    const ReplicaId id(static_cast<std::uint32_t>(member.id()));
    membership::Seat& seat = *roster.add_seats();
    seat.set_replica(id.value);
    seat.set_node(raft::node_of(*configuration, id).value);
    seat.set_name(member.name());
    *seat.mutable_peer_urls() = member.peerurls();
    seat.set_has_started(!member.clienturls().empty());
  }
  return roster;
}

}  // namespace plumbline::etcd
