#include "nodes/service/startup/peer_finder.h"

#include <utility>

#include "nodes/raft/membership.h"
#include "nodes/world/address.h"

namespace plumbline::startup {

PeerFinder::PeerFinder(World& world, PeerLinks& links, Book& book, const Joined& joined)
    : world_(world), links_(links), book_(book), contacts_(joined.others) {
  if (joined.contact) contacts_.push_back(*joined.contact);
  raft::Addresses learned;
  for (const auto& [node, address] : book) {
    if (joined.learned.contains(node)) {
      learned[node] = text_of(address);
    } else {
      pinned_.insert(node);
    }
  }
  addresses_ = replica::AddressBook(std::move(learned));
}

const raft::Configuration& PeerFinder::members() const {
  return group_->core() == nullptr ? no_members_ : group_->core()->configuration();
}

raft::GroupIdentity PeerFinder::store() const {
  return group_->identity() ? group_->identity() : group_->options().joined_store;
}

void PeerFinder::pin(NodeId node, const Address& address) {
  pinned_.insert(node);
  book_[node] = address;
  links_.set_peer(node, address);
}

void PeerFinder::set_roster(const Book& roster, bool overrides) {
  raft::Addresses texts;
  for (const auto& [node, address] : roster) texts[node] = text_of(address);
  addresses_.set_roster(std::move(texts), overrides);
  has_roster_ = overrides;
  if (overrides) pinned_.clear();
  move_peers();
}

void PeerFinder::note_hello(NodeId peer, bool has_store) {
  if (has_store && have_store_.size() < raft::kMembersMax) have_store_.insert(peer);
}

std::set<NodeId> PeerFinder::greeted() const {
  std::set<NodeId> nodes = have_store_;
  if (links_.has_failed_handshake()) nodes.emplace();
  for (const auto& [node, address] : book_) {
    if (links_.reaches(node)) nodes.insert(node);
  }
  return nodes;
}

PeerFinder::Announcement PeerFinder::own() const {
  return {world_.self, group_->options().self, group_->identity(), text_of(book_.at(world_.self))};
}

void PeerFinder::receive(const Announcement& announced) {
  if (!parse_address(announced.address)) return;
  std::erase_if(contacts_, [&](const Announcement& one) {
    return one.node == announced.node && one.identity == announced.identity;
  });
  addresses_.receive(announced, store(), members(), world_.clock.now());
  if (!book_.contains(announced.node)) move_peers();
}

raft::Addresses PeerFinder::moved() const {
  return group_->leading_term() ? raft::Addresses() : addresses_.to_record(members());
}

void PeerFinder::receive_moved(NodeId node, const std::string& address, raft::GroupIdentity store) {
  if (!group_->leading_term() || node == world_.self) return;
  for (const raft::Seat& seat : members().seats) {
    if (seat.node == node) receive({node, seat.id, store, address});
  }
}

void PeerFinder::halt_if_clone(Yield& yield) {
  const auto logged = members().addresses.find(world_.self);
  if (logged == members().addresses.end() || logged->second == own().address) return;
  const Result<Address> address = parse_address(logged->second);
  if (!address || !links_.has_double_at(yield, *address)) return;
  world_.tasks.halt("another process with its number runs at " + text_of(*address) +
                    "; stop that process first if the node is to move");
}

const Book& PeerFinder::book() {
  if (group_ == nullptr || group_->core() == nullptr) return book_;
  const LogIndex index = group_->core()->configuration_index();
  if (std::exchange(followed_, index) != index) move_peers();
  return book_;
}

void PeerFinder::tick() {
  receive(own());
  // If all members have moved, only --join-to shows where one of them is.
  for (const Announcement& one : contacts_)
    addresses_.receive(one, store(), members(), world_.clock.now());
  move_peers();
  warn_of_missing_addresses();
  if (group_->core() == nullptr || !group_->core()->may_change_members()) return;
  const raft::ChangeMembers record{.changes = {}, .addresses = addresses_.to_record(members())};
  if (!record.addresses.empty()) group_->record(record);
}

void PeerFinder::warn_of_missing_addresses() {
  if (has_roster_ || !raft::is_member(members(), group_->options().self)) return;
  for (const raft::Seat& seat : members().seats) {
    if (book_.contains(seat.node) || !missed_.insert(seat.node).second) continue;
    group_->notice("has no address for node " + std::to_string(seat.node.value) +
                   "; name it in --peer or in the peers file");
  }
}

void PeerFinder::move_peers() {
  const raft::Addresses& wanted =
      addresses_.follow(members(), group_->options().self, world_.clock.now());
  for (const auto& [node, text] : wanted) {
    const Result<Address> address = parse_address(text);
    if (!address || pinned_.contains(node) || std::exchange(book_[node], *address) == *address)
      continue;
    links_.set_peer(node, *address);
  }
  std::erase_if(book_, [&](const auto& one) {
    const NodeId node = one.first;
    if (wanted.contains(node) || pinned_.contains(node) || node == world_.self) return false;
    links_.remove_peer(node);
    return true;
  });
}

}  // namespace plumbline::startup
