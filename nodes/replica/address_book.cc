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
  if (!listens_since_) listens_since_ = now;
  // A node of another store, or one that was removed, may still run under the number of a member.
  if (identity && announced.identity && identity != announced.identity) return;
  const bool is_member = raft::node_of(members, announced.replica) == announced.node;
  const bool is_newer = announced.replica >= members.next_id;
  // An empty node could be of any store, so it never changes an address.
  const bool counts =
      announced.identity ? is_member || is_newer : is_member && !known_.contains(announced.node);
  const bool has_room = known_.contains(announced.node) || known_.size() < 2 * raft::kMembersMax;
  if (!counts || !has_room || announced.address.size() > raft::kAddressBytesMax) return;
  // A copy of a member's directory may run on another machine. It must not take the member's place.
  const auto has_it = [&](const raft::Addresses& all) {
    return all.contains(announced.node) && all.at(announced.node) == announced.address;
  };
  const bool moves = !has_it(known_) && !has_it(members.addresses) && !is_newer;
  const bool has_address =
      known_.contains(announced.node) || members.addresses.contains(announced.node);
  if (moves && has_address && is_in_use(announced.node, now)) return;
  known_[announced.node] = announced.address;
  announced_at_[announced.node] = now;
}

const raft::Addresses& AddressBook::follow(const raft::Configuration& members, ReplicaId self,
                                           Instant now) {
  if (!listens_since_) listens_since_ = now;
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
  used_ = roster_overrides_ ? roster_ : known_;
  used_.merge(raft::Addresses(roster_overrides_ ? known_ : roster_));
  return used_;
}

bool AddressBook::is_in_use(NodeId node, Instant now) const {
  const auto last = announced_at_.find(node);
  return now <
         (last == announced_at_.end() ? listens_since_.value_or(now) : last->second) + kSilentAfter;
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
