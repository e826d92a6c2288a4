#include "nodes/etcd/members/member_list.h"

#include "nodes/etcd/state/machine.h"
#include "nodes/raft/membership.h"

namespace plumbline::etcd {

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
