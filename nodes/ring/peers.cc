// A node may be started on an old copy of its directory, which looks intact but lacks writes that
// the node has acknowledged. Only the other nodes can notice that.
//
// 1. After a start, the node answers no request for its copies, and sends its view to the others.
// 2. Their messages have the last moment of its data that they have seen (hash_ring::Witness).
// 3. If its data has all these moments, it serves. It waits two intervals for silent nodes.
// 4. If its data lacks one, then or later, it takes a new disk number and is refilled.

#include "nodes/ring/peers.h"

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
constexpr const char* kUseOwnDirectory =
    "; start the node that has the wrong data directory with its own, or with an empty one";

std::string name_node(NodeId node) { return "node " + std::to_string(node.value); }

std::string name_ring(const hash_ring::Record& record) {
  return record.identity == 0 ? "no identity yet" : "identity " + hex16(record.identity);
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
  local_.set_trusted(count_others() == 0);
  world_.tasks.call_at(world_.clock.now() + options_.interval * kIntervalsForAnswers, [this] {
    has_waited_ = true;
    decide_trust();
  });
  world_.tasks.spawn("ring.peers", [this](Yield& yield) { run(yield); });
}

// Each update stores what this node has seen; the first one also stores the token of this start.
void Peers::run(Yield& yield) {
  for (;;) {
    local_.update(yield, [](State&) {});
    for (const NodeId node : local_.is_trusted() ? std::set<NodeId>() : local_.record().nodes()) {
      if (node != world_.self && !peers_[node].has_confirmed) remote_.send_view(node);
    }
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval);
  }
}

// Under protocol 1 a node may still run a release that does not keep its past.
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
          advise(options.advised,
                 "this node has a second ring, which began on an empty directory, although the "
                 "older ring " +
                     hex16(older_ring) + " has it as a member",
                 {Advice::Action::kStartEmpty, options.self.node}) +
              ". `plumbctl status` at another member shows whether the discovery needs its record "
              "first"};
}

// This node has founded its ring by default. Only this node can have put its address into the other
// ring's record, so that ring is the older one.
void Peers::give_way_to(NodeId from, const Message& message) {
  const View& own = local_.state().view;
  const hash_ring::Record& theirs = message.view->record;
  const bool is_founder =
      own.disks.contains(own.record.ring) && own.disks.at(own.record.ring) == world_.self;
  const bool is_counted = find_member(theirs.members, world_.self) != nullptr &&
                          theirs.addresses.contains(world_.self) &&
                          theirs.addresses.at(world_.self).peers == options_.addresses.peers;
  if (!is_founder || !is_counted || !message.report.whole || own.record.nodes().contains(from))
    return;
  older_members_.insert(from);
  if (2 * older_members_.size() <= theirs.members.size() || std::exchange(has_forgotten_, true))
    return;
  local_.set_trusted(false);
  world_.tasks.spawn("ring.give_way", [this, older = theirs.ring](Yield& yield) {
    local_.update(yield, [older](State& state) { state.older_ring = older; });
    world_.tasks.halt(describe_second_ring(options_, older).detail);
  });
}

void Peers::ignore_stranger(NodeId from, const Message& message) {
  give_way_to(from, message);
  world_.trace.reached(kStrangerIgnored);
  const hash_ring::Record& own = local_.record();
  const hash_ring::Record& theirs = message.view->record;
  const bool is_alike = describe(own) == describe(theirs);
  const auto name = [&](const auto& record) {
    return is_alike ? name_ring(record) : describe(record);
  };
  const std::string reason =
      "has another ring (" + name(theirs) + ") than this one (" + name(own) + ")" +
      (is_alike ? kUseOwnDirectory
                : "; start all nodes with the same members and settings, and give an empty data"
                  " directory to a node that has had others");
  peers_[from].has_other_data = message.report.whole;
  // A single stranger must not stop a node that the others are refilling.
  if (local_.state().whole || !is_outnumbered()) return ignore(from, reason);
  const Error error{Errc::kInvalid, name_node(from) + " " + reason};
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
  if (local_.state().joined) {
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
  if (local_.is_trusted() || has_forgotten_) return;
  const bool all_confirm = count_others(&Peer::has_confirmed) == count_others();
  if (all_confirm || (has_waited_ && !is_outnumbered())) local_.set_trusted(true);
}

std::size_t Peers::count_others(bool Peer::*has) const {
  std::size_t count = 0;
  for (const NodeId node : local_.record().nodes()) {
    if (node == world_.self) continue;
    if (has == nullptr || (peers_.contains(node) && peers_.at(node).*has)) ++count;
  }
  return count;
}

}  // namespace plumbline::ring
