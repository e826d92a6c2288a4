#include "real/plumbd/stores/etcd/rosters.h"

#include <algorithm>
#include <utility>

#include "nodes/etcd/members/member_list.h"
#include "nodes/etcd/members/url.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/stores/etcd/membership_file.h"

namespace plumbline::process {
namespace {

// No message of Protobuf begins with it, so other readers of the transport ignore a roster.
constexpr char kRosterMark = '\0';
constexpr Duration kForgetSenderAfter = seconds(3);
constexpr std::size_t kSendersMax = 256;

// A node that returns as a new replica keeps its name and its URLs.
const membership::Seat* find_seat(const membership::Roster& roster, NodeId node) {
  for (const membership::Seat& seat : roster.seats()) {
    if (seat.node() == node.value) return &seat;
  }
  return nullptr;
}

}  // namespace

std::optional<membership::RosterMessage> decode_roster(BytesView payload) {
  membership::RosterMessage message;
  const bool is_roster =
      payload.starts_with(kRosterMark) &&
      message.ParseFromArray(payload.data() + 1, static_cast<int>(payload.size() - 1));
  return is_roster ? std::optional(std::move(message)) : std::nullopt;
}

Rosters::Rosters(World& world, std::string directory, membership::Membership membership,
                 Ports ports)
    : inner_(world.transport),
      clock_(world.clock),
      self_(world.self),
      directory_(std::move(directory)),
      ports_(std::move(ports)),
      membership_(std::move(membership)) {}

void Rosters::set_receiver(Receiver receiver) {
  inner_.set_receiver(
      [this, receiver = std::move(receiver)](NodeId from, BytesView payload) mutable {
        if (!payload.starts_with(kRosterMark)) return receiver(from, payload);
        if (const auto message = decode_roster(payload)) receive(from, *message);
      });
}

void Rosters::pin(NodeId node, const Address& address) {
  pinned_.insert(node);
  if (node == self_) own_url_ = "http://" + text_of(address);
}

void Rosters::update() {
  if (std::optional<membership::Roster> own = etcd::roster_of(*group_)) adopt(std::move(*own));
  check_removal(membership_.roster());
  save();
  list_peers();
  membership::RosterMessage message;
  *message.mutable_roster() = membership_.roster();
  message.set_sender_url(own_url_);
  message.set_is_from_leader(group_->core()->leading() != nullptr);
  const Bytes payload = kRosterMark + message.SerializeAsString();
  std::set<NodeId> nodes = pinned_;
  for (const auto& [node, address] : ports_.peers()) nodes.insert(node);
  nodes.erase(self_);
  for (const NodeId node : nodes) inner_.send(node, {.kind = "roster"}, payload);
}

// A node of an earlier store with the same flags may still run. It must not change anything here.
void Rosters::receive(NodeId from, const membership::RosterMessage& message) {
  if (group_->core() == nullptr) return;  // its log is incomplete, and it listens for a leader
  const membership::Roster& roster = message.roster();
  const std::uint64_t identity = group_->identity().value;
  if (identity != 0 && roster.identity() != 0 && identity != roster.identity()) return;
  const std::optional<etcd::Url> url = etcd::parse_url(message.sender_url());
  if (url && (senders_.size() < kSendersMax || senders_.contains(from))) {
    senders_[from] = {url->address, clock_.now()};
  }
  if (identity != 0 && identity == roster.identity()) adopt(roster);
  list_peers();
  if (!message.is_from_leader() || roster.identity() == 0) return;
  check_removal(roster);
  // A member publishes only after it has applied entries of a leader, and those are durable.
  const raft::Raft& core = *group_->core();
  const auto seat =
      std::ranges::find(roster.seats(), core.self().value, &membership::Seat::replica);
  const bool is_empty = core.last_index() <= LogIndex(1) && !core.in_doubt();
  if (is_empty && seat != roster.seats().end() && seat->has_started()) ports_.has_lost_data();
}

void Rosters::adopt(membership::Roster roster) {
  membership::Roster& known = *membership_.mutable_roster();
  // Indices of another identity say nothing: see --force-new-cluster.
  const bool is_comparable = known.identity() == roster.identity() || roster.identity() == 0;
  if (is_comparable && roster.index() < known.index()) return;
  for (membership::Seat& seat : *roster.mutable_seats()) {
    const membership::Seat* const before = find_seat(known, NodeId(seat.node()));
    if (before == nullptr || !seat.peer_urls().empty()) continue;
    seat.set_name(before->name());
    *seat.mutable_peer_urls() = before->peer_urls();
  }
  known.set_index(roster.index());
  if (known.SerializeAsString() != roster.SerializeAsString()) is_saved_ = false;
  known = std::move(roster);
}

// No number is given twice, so this holds for ever once it holds for a committed entry.
void Rosters::check_removal(const membership::Roster& roster) {
  // A recovered member may replay its removal from the former store.
  if (group_->core()->configuration().voters == raft::Voters{group_->options().self}) return;
  const ReplicaId self = group_->options().self;
  if (self.value >= roster.next_id() || find_seat(roster, self_) != nullptr) return;
  if (!std::exchange(is_removed_, true)) ports_.removed();
}

// A store whose operator gives all addresses needs no file.
void Rosters::save() {
  const auto& seats = membership_.roster().seats();
  const auto is_pinned = [this](const membership::Seat& seat) {
    return pinned_.contains(NodeId(seat.node()));
  };
  const bool has_file = membership_.version() != 0;
  if (is_saved_ || (!has_file && std::all_of(seats.begin(), seats.end(), is_pinned))) return;
  const Status written = write_membership(directory_, membership_);
  is_saved_ = written.ok();
  if (!std::exchange(cannot_save_, !is_saved_) && cannot_save_) {
    log_notice(self_, {.text = "cannot store the addresses of the members, and keeps trying: " +
                               written.error().message()});
  }
}

void Rosters::list_peers() {
  std::erase_if(senders_, [this](const auto& sender) {
    return sender.second.heard_at + kForgetSenderAfter < clock_.now();
  });
  std::map<NodeId, Address> peers;
  for (const membership::Seat& seat : membership_.roster().seats()) {
    const NodeId node(seat.node());
    const auto url = seat.peer_urls().empty() ? std::nullopt : etcd::parse_url(seat.peer_urls(0));
    if (!url || pinned_.contains(node)) continue;
    peers[node] = url->address;
    if (node == self_) own_url_ = seat.peer_urls(0);
  }
  // A member that has not heard from a leader yet adopts no roster, and its own may be outdated.
  for (const auto& [node, sender] : senders_) {
    const bool is_needed = !peers.contains(node) || !group_->identity();
    if (is_needed && !pinned_.contains(node)) peers[node] = sender.address;
  }
  if (std::exchange(peers_, peers) != peers) ports_.listed(peers);
}

}  // namespace plumbline::process
