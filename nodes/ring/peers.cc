// A node may be started on an old copy of its directory, which looks intact but lacks writes that
// the node has acknowledged. Only the other nodes can notice that.
//
// 1. After a start, the node answers no request for its copies, and sends its view to the others.
// 2. Their messages have the last moment of its data that they have seen (hash_ring::Witness).
// 3. If its data has all these moments, it serves. It waits two intervals for silent nodes.
// 4. If its data lacks one, then or later, it takes a new disk number and is refilled.

#include "nodes/ring/peers.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "nodes/base/hex.h"
#include "nodes/base/marks.h"

namespace plumbline::ring {
namespace {

using Verdict = hash_ring::Witness::Verdict;

const trace::Probe kStrangerIgnored{"ring.stranger_ignored", trace::Probe::Need::kOptional};
const trace::Probe kOldCopyNoticed{"ring.old_copy_noticed", trace::Probe::Need::kAfterDamage};

constexpr int kIntervalsForAnswers = 2;
// A ring sends its view to a silent member at every fifth interval.
constexpr int kIntervalsForStrangers = 12;
constexpr const char* kUseOwnDirectory =
    "; correct the data directory or the addresses of the node that is in the wrong place";

std::string name_node(NodeId node) { return "node " + std::to_string(node.value); }

std::string name_ring(const hash_ring::Record& record) {
  return record.identity == 0 ? "no identity yet" : "identity " + hex16(record.identity);
}

// A node that joins gets keys only from nodes whose view it has.
bool may_have_had_keys(const State& state, NodeId self) {
  const auto is_of_other = [self](const auto& disk) { return disk.second != self; };
  return state.joined && (find_member(state.view.record.members, self) != nullptr ||
                          std::ranges::any_of(state.view.disks, is_of_other));
}

}  // namespace

Peers::Peers(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote,
             Membership& membership)
    : world_(world), options_(options), local_(local), remote_(remote), membership_(membership) {
  remote.testify_by([this](NodeId to) { return witness_.testify(to, local_.moment()); });
  membership.on_replaced([this](bool is_back) {
    renew("has run with another data directory since it used this one",
          Key("ring.returned_disk").with(local_.stamp()), is_back);
  });
}

void Peers::start() {
  witness_ = hash_ring::Witness(local_.state().seen);
  watch_members();
  local_.on_view([this] { watch_members(); });
  local_.store_seen_from(witness_);
  // The rival calls again only a moment after a start.
  if (may_have_rival()) rival_.claim(local_.state().older_ring, world_.clock.now());
  local_.set_trusted(count_others() == 0 && rival() == 0);
  world_.tasks.call_at(world_.clock.now() + options_.interval * kIntervalsForAnswers, [this] {
    has_waited_ = true;
    decide_trust();
  });
  world_.tasks.spawn("ring.peers", [this](Yield& yield) { run(yield); });
}

// Each update stores what this node has seen; the first one also stores the token of this start.
void Peers::run(Yield& yield) {
  for (;;) {
    watch_rival(yield);
    watch_listed(yield);
    local_.update(yield, [this](State& state) {
      state.older_ring = rival();
      if (!find_awaited()) state.listed = {};
    });
    for (const NodeId node : local_.is_trusted() ? std::set<NodeId>() : local_.record().nodes()) {
      if (node != world_.self && !peers_[node].has_confirmed) remote_.send_view(node);
    }
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval);
  }
}

// The nodes of a ring look for old copies only from protocol 2 on.
void Peers::watch_members() {
  witness_.watch(local_.record().protocol >= 2 ? local_.record().nodes() : std::set<NodeId>());
}

std::uint32_t Peers::protocol_of(NodeId node) const {
  if (node == world_.self) return options_.protocol;
  return peers_.contains(node) ? peers_.at(node).protocol : 0;
}

bool Peers::admit(NodeId from, const Message& message) {
  Peer& peer = peers_[from];
  peer.protocol = message.report.protocol;
  // Repair would mix the keys of two rings, and nothing could separate them again.
  if (message.view && is_other_ring(local_.state().view, *message.view)) {
    ignore_stranger(from, message);
    return false;
  }
  if (peer.protocol < local_.record().protocol) {
    ignore(from, "has protocol " + std::to_string(peer.protocol) + ", but the ring has begun " +
                     std::to_string(local_.record().protocol) +
                     "; start it with the release of the other nodes");
    return false;
  }
  if (!check_past(from, message)) return false;
  peer.is_ignored = peer.has_other_data = false;
  peer.listed = message.listed;
  // The message may have been sent to an earlier start, before the sender saw the lost writes.
  const hash_ring::Moment& seen = message.testimony.seen;
  if (seen.start == 0 || seen.start == local_.token()) peer.has_confirmed = true;
  decide_trust();
  remote_.note_sender(from, message);
  if (message.clock) check_clock(from, *message.clock);
  return true;
}

bool Peers::check_past(NodeId from, const Message& message) {
  const auto [verdict, has_news, has_new_disk] =
      witness_.receive(from, message.testimony, local_.state().past, local_.writes());
  if (has_new_disk) {
    options_.notice({.text = "finds that " + name_node(from) +
                             " has lost data (an old copy, an empty directory or damage); that node"
                             " counts in quorums only when it is refilled"});
  }
  if (verdict == Verdict::kForgotten) begin_anew(from, message.testimony.seen);
  Peer& peer = peers_[from];
  if (verdict == Verdict::kDiverged) {
    peer.has_other_data = true;
    ignore(from, std::string("and this node come from copies of one ring that have run apart") +
                     kUseOwnDirectory);
  }
  // Without a pause, two nodes that reject each other would answer each other for ever.
  const bool reminds = verdict != Verdict::kAccepted && world_.clock.now() >= peer.next_reminder;
  if (reminds) peer.next_reminder = world_.clock.now() + options_.interval / 2;
  if (reminds || has_news) remote_.send_view(from);
  return verdict == Verdict::kAccepted;
}

void Peers::check_clock(NodeId from, WallTime theirs) {
  const std::int64_t ahead = quorum::PeerClocks::seconds_ahead(theirs, world_.clock.wall());
  if (std::exchange(peers_[from].has_other_time, ahead != 0) || ahead == 0) return;
  options_.notice(
      {.text = "finds the clock of " + name_node(from) + " " + std::to_string(std::abs(ahead)) +
               (ahead > 0 ? " s ahead of" : " s behind") + " its own; correct the wrong clock"});
}

void Peers::ignore(NodeId from, const std::string& reason) {
  if (!local_.record().nodes().contains(from)) return;
  if (std::exchange(peers_[from].is_ignored, true)) return;
  options_.notice({.text = "ignores a member: " + name_node(from) + " " + reason});
}

Error describe_second_ring(const Options& options, std::uint64_t older_ring) {
  return {Errc::kInvalid,
          "this node " + directory::describe_rival(older_ring, options.self.node, {})};
}

std::set<std::uint64_t> Peers::other_rings() const {
  std::set<std::uint64_t> rings;
  for (const auto& [node, one] : strangers_) rings.insert(one.ring);
  return rings;
}

// A ring that a start has created has the number of its founder's disk.
bool Peers::may_have_rival() const {
  const State& state = local_.state();
  const auto founder = state.view.disks.find(state.view.record.ring);
  return founder != state.view.disks.end() && founder->second == world_.self && !is_confirmed_ &&
         (state.created_at.empty() || state.created_at == options_.addresses.peers);
}

void Peers::note_stranger(NodeId from, const Message& message) {
  const hash_ring::Record& theirs = message.view->record;
  const bool is_counted = find_member(theirs.members, world_.self) != nullptr &&
                          theirs.addresses.contains(world_.self) &&
                          theirs.addresses.at(world_.self).peers == options_.addresses.peers;
  // If this ring has had a node of that number too, the caller is a stranger with a wrong address.
  const bool has_had = std::ranges::any_of(
      local_.state().view.disks, [from](const auto& disk) { return disk.second == from; });
  const std::uint64_t ring = theirs.identity != 0 ? theirs.identity : theirs.ring;
  strangers_[from] = {ring, world_.clock.now(), is_counted && message.report.whole && !has_had};
  const auto callers = std::ranges::count_if(strangers_, [ring](const auto& one) {
    return one.second.ring == ring && one.second.expects_this_node;
  });
  if (!may_have_rival() || 2 * callers <= std::ssize(theirs.members)) return;
  rival_.claim(ring, world_.clock.now());
  local_.set_trusted(false);
}

void Peers::watch_rival(Yield& yield) {
  const Instant now = world_.clock.now();
  std::erase_if(strangers_, [&](const auto& one) {
    return one.second.heard_at + options_.interval * kIntervalsForStrangers < now;
  });
  rival_.tick(now);
  if (rival() != 0 && directory::is_confirmed(yield, world_.disk)) {
    is_confirmed_ = true;
    rival_ = {};
    decide_trust();
  }
  if (std::exchange(has_refused_, rival() != 0) == (rival() != 0)) return;
  if (has_refused_)
    return options_.notice(
        {.text = directory::describe_rival(rival(), world_.self, options_.advised)});
  options_.notice({Notice::Level::kInfo, "serves clients again"});
  decide_trust();
}

// Only the first member stores the list. The others get it with each of its messages.
std::optional<std::string> Peers::find_awaited() const {
  const hash_ring::Record& record = local_.record();
  const directory::ListedNodes* listed = &local_.state().listed;
  for (const auto& [node, peer] : peers_) {
    if (peer.listed.count != 0 && record.nodes().contains(node)) listed = &peer.listed;
  }
  if (listed->count == 0 || is_confirmed_) return std::nullopt;
  std::set<std::string> addresses;
  for (const auto& [node, one] : record.addresses) {
    if (find_member(record.members, node) != nullptr) addresses.insert(one.http);
  }
  return directory::find_awaited(*listed, record.members.size(), addresses);
}

void Peers::watch_listed(Yield& yield) {
  if (find_awaited() && directory::is_confirmed(yield, world_.disk)) is_confirmed_ = true;
  const std::optional<std::string> awaited = find_awaited();
  // A node that joins would name itself as missing.
  if (find_member(local_.record().members, world_.self) == nullptr) return;
  if (std::exchange(awaits_listed_, awaited.has_value()) == awaited.has_value()) return;
  options_.notice(awaited ? Notice{.text = directory::describe_wait(*awaited)}
                          : Notice{Notice::Level::kInfo, "serves clients"});
}

void Peers::ignore_stranger(NodeId from, const Message& message) {
  note_stranger(from, message);
  world_.trace.reached(kStrangerIgnored);
  const hash_ring::Record& own = local_.record();
  const hash_ring::Record& theirs = message.view->record;
  const bool is_alike = describe(own) == describe(theirs);
  const auto name = [&](const auto& record) {
    return is_alike ? name_ring(record) : describe(record);
  };
  const std::string reason =
      "has another ring (" + name(theirs) + ") than this one (" + name(own) + ")" +
      (is_alike ? kUseOwnDirectory : "; start all nodes with the same members and settings");
  peers_[from].has_other_data = message.report.whole;
  // Only a node that has just started empty, with other flags than most members, has nothing to
  // lose.
  if (!membership_.began_empty() || local_.state().whole || !is_outnumbered())
    return ignore(from, reason);
  const Error error{Errc::kInvalid,
                    name_node(from) + " " + reason +
                        ", and then give an empty data directory to this node again"};
  options_.refused(error);
  world_.tasks.halt(error.detail);
}

void Peers::begin_anew(NodeId witness, const hash_ring::Moment& lost) {
  renew("runs on an old copy of its data: " + name_node(witness) + " has seen a later state of it",
        Key("ring.renewed_disk").with(lost.start).with(lost.writes), /*is_back=*/false);
}

void Peers::renew(const std::string& reason, const Key& key, bool is_back) {
  if (std::exchange(has_forgotten_, true)) return;
  // The node stops answering at once, because the new disk number is durable only later.
  local_.set_trusted(false);
  // A node that restarts while it joins cannot tell whether the other disks of its number are
  // earlier or later ones. It renews to be safe, but its directory has had no keys to lose.
  if (may_have_had_keys(local_.state(), world_.self)) {
    world_.trace.reached(kOldCopyNoticed);
    options_.notice({.text = reason + ". It counts in no quorum until it is refilled"});
  }
  const std::uint64_t disk = world_.random.bits(key);
  world_.tasks.spawn("ring.renew", [this, disk, is_back](Yield& yield) {
    marks::may_stall(yield, "ring.renew_disk");
    membership_.renew_disk(yield, disk, is_back);
    has_forgotten_ = false;
    local_.set_trusted(true);
  });
}

// Only one other node may have seen the lost writes, so each gets the time to answer.
void Peers::decide_trust() {
  if (local_.is_trusted() || has_forgotten_ || rival() != 0) return;
  const bool all_confirm = count_others(&Peer::has_confirmed) == count_others();
  if (all_confirm || (has_waited_ && !is_outnumbered())) local_.set_trusted(true);
}

std::size_t Peers::count_others(bool Peer::* has) const {
  std::size_t count = 0;
  for (const NodeId node : local_.record().nodes()) {
    if (node == world_.self) continue;
    if (has == nullptr || (peers_.contains(node) && peers_.at(node).*has)) ++count;
  }
  return count;
}

}  // namespace plumbline::ring
