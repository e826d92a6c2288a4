#include "nodes/replica/address_book.h"

#include <algorithm>

#include "nodes/raft/membership.h"

namespace plumbline::replica {
namespace {

bool has_seat_on(const raft::Configuration& members, NodeId node) {
  return std::ranges::count(members.seats, node, &raft::Seat::node) != 0;
}

}  // namespace

void AddressBook::receive(const Announcement& announced, raft::GroupIdentity identity,
                          const raft::Configuration& members, Instant now) {
  // A node of another store, or one that was removed, may still run under the number of a member.
  if (identity && announced.identity && identity != announced.identity) return;
  const bool is_member = raft::node_of(members, announced.replica) == announced.node;
  const bool is_newer = announced.replica >= members.next_id;
  // An empty node could be of any store, so it never changes an address.
  const bool counts =
      announced.identity ? is_member || is_newer : is_member && !known_.contains(announced.node);
  const bool has_room = known_.contains(announced.node) || known_.size() < 2 * raft::kMembersMax;
  if (!counts || !has_room || announced.address.size() > raft::kAddressBytesMax) return;
  known_[announced.node] = announced.address;
  announced_at_[announced.node] = now;
}

const raft::Addresses& AddressBook::follow(const raft::Configuration& members, ReplicaId self,
                                           Instant now) {
  std::erase_if(announced_at_,
                [now](const auto& one) { return one.second + kAnnouncementLasts < now; });
  // A node that joins first replays configurations from before its time.
  const bool is_current = raft::is_member(members, self);
  for (const auto& [node, address] : members.addresses) {
    if (!known_.contains(node) || (is_current && !announced_at_.contains(node)))
      known_[node] = address;
  }
  std::erase_if(known_, [&](const auto& one) {
    return is_current && !has_seat_on(members, one.first) && !announced_at_.contains(one.first);
  });
  return known_;
}

raft::Addresses AddressBook::to_record(const raft::Configuration& members) const {
  raft::Addresses changed;
  if (members.addresses.empty()) return changed;
  for (const auto& [node, at] : announced_at_) {
    const auto logged = members.addresses.find(node);
    const bool differs = logged == members.addresses.end() || logged->second != known_.at(node);
    if (differs && has_seat_on(members, node)) changed[node] = known_.at(node);
  }
  return changed;
}

}  // namespace plumbline::replica
