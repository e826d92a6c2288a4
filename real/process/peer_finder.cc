#include "real/process/peer_finder.h"

#include "nodes/raft/membership.h"
#include "nodes/world/address.h"
#include "real/process/log_line.h"

namespace plumbline::process {

PeerFinder::PeerFinder(const Host& host, Driver& driver, replica::Group& group)
    : host_(host), driver_(driver), group_(group) {
  const std::optional<Joining>& joining = host.settings.joining;
  raft::Addresses learned;
  for (const auto& [node, address] : host.book) {
    if (joining && joining->learned.contains(node)) {
      learned[node] = text_of(address);
    } else {
      pin(node);
    }
  }
  addresses_ = replica::AddressBook(std::move(learned));
}

const raft::Configuration& PeerFinder::members() const {
  return group_.core() == nullptr ? no_members_ : group_.core()->configuration();
}

PeerFinder::Announcement PeerFinder::own() const {
  const NodeId self = host_.machine.world().self;
  return {self, group_.options().self, group_.identity(), text_of(host_.book.at(self))};
}

void PeerFinder::receive(const Announcement& announced) {
  if (!parse_address(announced.address)) return;
  addresses_.receive(announced, group_.identity(), members(), host_.machine.world().clock.now());
  if (!host_.book.contains(announced.node)) move_peers();
}

void PeerFinder::follow_log() {
  if (group_.core() == nullptr) return;
  const LogIndex index = group_.core()->configuration_index();
  if (std::exchange(followed_, index) != index) move_peers();
}

void PeerFinder::tick() {
  receive(own());
  move_peers();
  warn_of_missing_addresses();
  if (group_.core() == nullptr || !group_.core()->may_change_members()) return;
  const raft::ChangeMembers record{.changes = {}, .addresses = addresses_.to_record(members())};
  if (!record.addresses.empty()) group_.record(record);
}

void PeerFinder::warn_of_missing_addresses() {
  if (driver_.finds_peers() || !raft::is_member(members(), group_.options().self)) return;
  for (const raft::Seat& seat : members().seats) {
    if (host_.book.contains(seat.node) || !missed_.insert(seat.node).second) continue;
    log_notice(host_.machine.world().self,
               {.text = "has no address for node " + std::to_string(seat.node.value) +
                        "; name it in --peer or in the peers file"});
  }
}

void PeerFinder::move_peers() {
  const raft::Addresses& wanted =
      addresses_.follow(members(), group_.options().self, host_.machine.world().clock.now());
  for (const auto& [node, text] : wanted) {
    const Result<Address> address = parse_address(text);
    const bool is_known = host_.book.contains(node);
    if (!address || (is_known && (pinned_.contains(node) || driver_.finds_peers()))) continue;
    found_.insert(node);
    if (is_known && host_.book[node] == *address) continue;
    host_.book[node] = *address;
    host_.machine.set_peer(node, *address);
    if (!driver_.finds_peers()) driver_.peer_listed(node, *address);
  }
  std::erase_if(found_, [&](NodeId node) {
    if (wanted.contains(node) || pinned_.contains(node)) return false;
    host_.book.erase(node);
    host_.machine.remove_peer(node);
    return true;
  });
}

}  // namespace plumbline::process
