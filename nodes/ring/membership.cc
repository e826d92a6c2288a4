// A change of members is a series of records, each with the next epoch.
//
// 1. Copying: writes go to the old and the new owners, and the new ones pull the earlier data.
// 2. Switched: reads go to the new owners. Writes still go to both.
// 3. Stable: the old owners remove the copies that are no longer theirs.
//
// Any node proposes the next record when the reports show that a step is done (hash_ring::Layout).
// The discovery accepts one record for each epoch, and the nodes pass it on to each other.

#include "nodes/ring/membership.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "nodes/base/hex.h"
#include "nodes/base/marks.h"
#include "nodes/base/why.h"

namespace plumbline::ring {
namespace {

using hash_ring::Member;
using hash_ring::Record;

const trace::Probe kChangeAmended{"ring.changes_at_once", trace::Probe::Need::kOptional};
const trace::Probe kDiscoveryFailed{"ring.discovery_failed", trace::Probe::Need::kOptional};
const trace::Probe kProtocolRaised{"ring.protocol_raised", trace::Probe::Need::kOptional};

// Pushes and other nodes bring a new record sooner.
constexpr int kIntervalsPerFetch = 10;
constexpr int kIntervalsForReports = 3;

std::vector<Member> without(std::vector<Member> members, NodeId node) {
  std::erase_if(members, [&](const Member& member) { return member.node == node; });
  return members;
}

}  // namespace

Membership::Membership(World& world, const Options& options, LocalKVRepo& local,
                       RemoteKVRepo& remote, const Repair& repair, Discovery* discovery)
    : world_(world),
      options_(options),
      local_(local),
      remote_(remote),
      repair_(repair),
      discovery_(discovery),
      new_disk_(world.random.bits(Key("ring.disk"))),
      next_fetch_(world.clock.now()) {}

Status Membership::start(Yield& yield) {
  world_.tasks.spawn("ring.views", [this](Yield& own) { follow_peers(own); });
  if (discovery_ != nullptr) {
    world_.tasks.spawn("ring.register", [this](Yield& own) { register_node(own); });
    world_.tasks.spawn("ring.discovery", [this](Yield& own) { follow_discovery(own); });
    return {};
  }
  const Record fixed = founding_record(options_);
  // Restored rows must not mix with those of the former ring, which may have the same members.
  const std::uint64_t restored = local_.restored_ring();
  if (local_.stamp() == 0 && restored == 0 && options_.waits_for_ring) {
    world_.tasks.spawn("ring.await", [this](Yield& own) { await_fixed_ring(own); });
    return {};
  }
  if (local_.stamp() == 0)
    adopt(yield, {restored != 0 ? with_new_protocol(fixed, restored) : fixed});
  if (local_.record().ring == fixed.ring) {
    // Fixed members have no discovery that could choose between two records, so one node decides.
    if (fixed.members.front().node == world_.self) {
      world_.tasks.spawn("ring.protocol", [this](Yield& own) { raise_fixed_protocol(own); });
    }
    return {};
  }
  return Error{Errc::kInvalid, "the data belongs to another ring (" + describe(local_.record()) +
                                   "), not to " + describe(fixed) +
                                   "; start the node with the same members or discovery"};
}

// A member answers a report without a stamp with its view, at the address that it has for this
// node.
void Membership::await_fixed_ring(Yield& yield) {
  const Record fixed = founding_record(options_);
  std::set<NodeId> others = fixed.nodes();
  others.erase(world_.self);
  for (const auto& [node, addresses] : options_.book) {
    if (node != world_.self) remote_.carrier().set_addresses(node, addresses);
  }
  for (std::set<std::string> told;; offers_.clear()) {
    const Instant end = world_.clock.now() + kListenFirst;
    do {
      for (const NodeId node : others) remote_.send(node, {.kind = Message::Kind::kReport});
      world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval / 2);
    } while (offers_.size() < others.size() && world_.clock.now() < end);
    const Result<std::uint64_t> identity = choose_offer(fixed);
    if (identity) {
      options_.notice({Notice::Level::kInfo, "joins the ring " + hex16(*identity)});
      return adopt(yield, {with_new_protocol(fixed, *identity)});
    }
    const Error& why = identity.error();
    const std::string line = advise(options_.advised, "waits to join its ring: " + why.detail,
                                    {why.advice.value_or(AdviceAction::kInit)});
    if (told.insert(line).second) options_.notice({.text = line});
  }
}

Result<std::uint64_t> Membership::choose_offer(const Record& fixed) const {
  std::set<std::uint64_t> rings;
  std::string found;
  for (const auto& [node, record] : offers_) {
    if (record.ring == fixed.ring && record.identity != 0) rings.insert(record.identity);
    found += ", and node " + std::to_string(node.value) + " has " +
             (record.ring == fixed.ring ? "the ring " + hex16(record.identity)
                                        : "other members or settings (" + describe(record) + ")");
  }
  if (remote_.carrier().has_failed_handshake()) found += ", and a peer fails the handshake";
  if (rings.contains(options_.expected_ring)) return options_.expected_ring;
  if (rings.size() == 1 && options_.expected_ring == 0) return *rings.begin();
  const AdviceAction alone = found.empty() ? AdviceAction::kInit : AdviceAction::kReachPeers;
  return Error{.code = Errc::kRefused,
               .detail = "its directory is empty" + found,
               .advice = rings.empty() ? alone : AdviceAction::kExpectCluster};
}

bool Membership::may_have_ring() const {
  return remote_.carrier().has_failed_handshake() || !offers_.empty();
}

void Membership::raise_fixed_protocol(Yield& yield) {
  while (!repair_.may_raise_protocol()) {
    woken_ = {};
    woken_.wait(yield);
  }
  adopt(yield, {with_new_protocol(local_.record(), world_.random.bits(Key("ring.identity")) | 1)});
}

void Membership::renew_disk(Yield& yield, std::uint64_t disk, bool is_back) {
  // Under the copy's own record, the node might own less than it has acknowledged.
  while (discovery_ != nullptr && !fetch(yield)) {
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval);
  }
  local_.update(yield, [&](State& state) {
    state.view.disks[disk] = world_.self;
    state.past = {.disk = disk};
    state.whole = false;
    state.is_back = is_back;
    state.informed = 0;
    state.old_floor = state.old_floor.value_or(state.horizon.floor);
    // With its floor, it would refuse the older values of ranges that it has gained since the copy.
    state.horizon.floor = 0;
  });
}

void Membership::refuse(const Error& error) {
  options_.refused(error);
  world_.tasks.halt(error.detail);
}

// ---- the discovery ----

void Membership::refresh() {
  next_fetch_ = world_.clock.now();
  wake();
}

void Membership::register_node(Yield& yield) {
  // A node that the ring refuses must not replace the registration of another one.
  while (!has_entered_ || !discovery_->register_node(yield, options_.self, options_.addresses,
                                                     [this] { refresh(); })) {
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval);
  }
}

void Membership::follow_discovery(Yield& yield) {
  for (bool has_warned = false;;) {
    woken_ = {};
    Status done = world_.clock.now() >= next_fetch_ ? fetch(yield) : Status();
    if (done) {
      const auto next = next_record();
      if (!next) return refuse(next.error());
      if (*next) done = propose(yield, **next);
    }
    if (done) {
      has_warned = false;
      woken_.wait_until(yield, world_.tasks, next_fetch_);
      continue;
    }
    next_fetch_ = world_.clock.now();
    if (done.error().code == Errc::kExists) continue;  // another node was faster
    // Only a node without a view stops here. The others can serve without the discovery.
    if (done.error().code == Errc::kInvalid && local_.stamp() == 0) return refuse(done.error());
    world_.trace.reached(kDiscoveryFailed);
    if (!std::exchange(has_warned, true)) {
      options_.notice({.text = "cannot join or change members for now: " + done.error().detail});
    }
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval);
  }
}

// An empty disk gets its first view only here. So that view is at least as new as any under which
// an earlier disk of this node has answered.
Status Membership::fetch(Yield& yield) {
  next_fetch_ = world_.clock.now() + options_.interval * kIntervalsPerFetch;
  const std::uint64_t known = local_.record().epoch;
  marks::may_stall(yield, "ring.fetch_record");
  const Result<Record> found = discovery_->get_nodes(yield);
  // Without an answer, the view stays. A node that concluded anything about the members from
  // silence would compute other owners than the rest of the ring.
  if (!found) return found.error();
  lacks_record_ = known != 0 && (found->ring != local_.record().ring || found->epoch < known);
  if (known != 0 && found->epoch != 0 && found->ring != local_.record().ring) {
    return Error{Errc::kRefused, "the discovery has another ring (" + hex16(found->ring) +
                                     ") than this node's data (" + hex16(local_.record().ring) +
                                     "); correct the node's data directory or the discovery's "
                                     "address. Restore the record only"
                                     " if the discovery has lost its data"};
  }
  // A discovery that has lost records could accept a second, different record for an epoch.
  if (found->epoch < known) {
    return Error{Errc::kRefused, "the discovery does not have epoch " + std::to_string(known) +
                                     " of this ring; correct its address, or restore the record"};
  }
  if (found->epoch == 0) return found_ring(yield);
  if (known == 0 && options_.expected_ring != 0 && options_.expected_ring != found->ring) {
    return Error{Errc::kRefused,
                 advise(options_.advised,
                        "the discovery has the ring " + hex16(found->ring) +
                            ", but this node expects " + hex16(options_.expected_ring),
                        {AdviceAction::kExpectCluster})};
  }
  if (Status own = check_restored_for(*found); !own) return own;
  if (found->settings != settings_of(options_)) {
    return Error{Errc::kInvalid, "the ring has " + describe(found->settings) +
                                     ", but this node has " + describe(settings_of(options_)) +
                                     "; start it with the same settings"};
  }
  const Member* const listed = find_member(found->wanted, world_.self);
  if (known == 0 && listed != nullptr && listed->name != options_.self.name) {
    return Error{Errc::kInvalid, "node " + std::to_string(world_.self.value) + " of the ring is " +
                                     listed->name + ", not " + options_.self.name +
                                     "; use another number"};
  }
  if (Status is_free = check_address_is_free(yield, *found); !is_free) {
    refuse(is_free.error());
    return is_free;
  }
  View view{*found};
  // Protocol 2 begins when all members have run, and a later member enters the record itself.
  if (known == 0 && local_.is_durable() && found->protocol >= 2 &&
      found->nodes().contains(world_.self))
    view.disks[hash_ring::unknown_disk_of(world_.self)] = world_.self;
  adopt(yield, view);
  return {};
}

// The discovery may have lost the record of a ring that still runs, and that calls this node.
Status Membership::found_ring(Yield& yield) {
  if (options_.listen_first > Duration() && !std::exchange(has_listened_, true)) {
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.listen_first);
    return Errc::kExists;  // another founder may have been faster meanwhile
  }
  if (caller_ && world_.clock.now() < caller_->second + options_.listen_first) {
    return Error{Errc::kRefused,
                 advise(options_.advised,
                        "the discovery has no ring, but a running one has this node as its member",
                        {Advice::Action::kRestoreRecord, caller_->first}) +
                     ". To begin a new ring, first stop all nodes of that one"};
  }
  if (remote_.carrier().has_failed_handshake())
    return Error{
        Errc::kRefused,
        "it bootstraps no ring while the handshake with a peer fails; correct the certificates"};
  if (options_.waits_for_ring && local_.restored_ring() == 0)
    return Error{Errc::kRefused,
                 advise(options_.advised,
                        "it waits, because its directory is empty and the discovery has no ring",
                        {AdviceAction::kInit})};
  Record first = founding_record(options_);
  first.ring = local_.restored_ring() != 0 ? local_.restored_ring() : new_disk_;
  return propose(yield, first);
}

// This process may run on a copy of a member's directory, as on a cloned machine.
Status Membership::check_address_is_free(Yield& yield, const Record& found) {
  const auto recorded = found.addresses.find(world_.self);
  if (has_entered_ || recorded == found.addresses.end()) return {};
  const std::string& address = recorded->second.peers;
  if (address == options_.addresses.peers || address == silent_address_) return {};
  if (!remote_.carrier().has_double_at(yield, recorded->second)) {
    silent_address_ = address;
    return {};
  }
  return Error{Errc::kInvalid, "node " + std::to_string(world_.self.value) +
                                   " of the ring runs at " + address +
                                   "; stop that process first if the node is to move"};
}

bool Membership::is_displaced() const {
  const auto& recorded = local_.record().addresses;
  return has_entered_ && !options_.addresses.peers.empty() && recorded.contains(world_.self) &&
         recorded.at(world_.self).peers != options_.addresses.peers;
}

// In another ring, the restored rows would bring deleted keys back.
Status Membership::check_restored_for(const Record& found) const {
  if (local_.restored_ring() == 0 || local_.restored_ring() == found.ring) return {};
  return Error{
      Errc::kInvalid,
      advise(options_.advised,
             std::string(local_.is_restored() ? "a backup begins" : "`plumbd init` has begun") +
                 " a new ring, but the discovery has one already",
             {Advice::Action::kUseEmptyDiscovery, world_.self})};
}

Status Membership::propose(Yield& yield, const Record& next) {
  if (local_.record().step != hash_ring::Step::kStable && next.wanted != local_.record().wanted) {
    world_.trace.reached(kChangeAmended);
  }
  // The record is adopted only after the discovery has accepted it, because another node may have
  // proposed a different one for this epoch.
  Status stored = discovery_->propose(yield, next);
  if (marks::loses_answer(yield, "ring.proposal"))
    return Error{Errc::kReset, because(why::kLate, "the discovery has not answered in time")};
  if (!stored) return stored;
  marks::may_stall(yield, "ring.record_accepted");
  adopt(yield, {next});
  for (const NodeId node : next.nodes()) {
    if (node != world_.self) remote_.send_view(node);
  }
  return {};
}

Result<std::optional<Record>> Membership::next_record() {
  const State& state = local_.state();
  const Record& record = state.view.record;
  const Member* const listed = find_member(record.wanted, world_.self);
  // It joins when it can confirm writes, and has no copies of ranges that are not its own.
  const bool joins = !state.joined && state.whole && local_.digests().is_complete();
  if (joins || (!has_entered_ && record.nodes().contains(world_.self))) {
    std::vector<Member> wanted = without(record.wanted, world_.self);
    if (joins) wanted = without(wanted, options_.replaces);
    if (joins || listed != nullptr) wanted.push_back(options_.self);
    Record next = with_wanted(record, wanted);
    if (options_.addresses != hash_ring::Addresses())
      next.addresses[world_.self] = options_.addresses;
    if (const auto problem = problem_of(next)) return Error{Errc::kInvalid, *problem};
    has_entered_ = next.wanted == record.wanted && next.addresses == record.addresses;
    if (!has_entered_) return std::optional(std::move(next));
  }
  if (repair_.may_raise_protocol()) return std::optional(with_new_protocol(record, record.ring));
  return repair_.is_step_done() ? std::optional(with_next_step(record)) : std::nullopt;
}

Status Membership::fetch_for_change(Yield& yield) {
  if (discovery_ == nullptr) {
    return Error{Errc::kInvalid, "the members of this ring are fixed; changes need a discovery"};
  }
  if (local_.stamp() == 0)
    return Error{Errc::kRefused, because(why::kNoRing, "this node does not know the ring yet")};
  if (const Status fetched = fetch(yield); !fetched)
    return Error{Errc::kRefused, fetched.error().detail};
  return {};
}

// Only reports from now on count, because a member may have died a moment ago.
Status Membership::check_quorums_without(Yield& yield, NodeId node) {
  const Record& record = local_.record();
  const Record after = first_record(record.ring, record.settings, without(record.wanted, node));
  if (after.members == record.wanted || problem_of(after)) return {};
  const hash_ring::Layout layout(after, options_.hash);
  std::set<NodeId> answering = {world_.self};
  const auto has_quorums = [&](const hash_ring::Range& range) {
    const quorum::Owners& owners = range.plan.readers;
    return owners.count([&](NodeId one) { return answering.contains(one); }) >=
           std::max(owners.quorums.read, owners.quorums.write);
  };
  const Instant asked = world_.clock.now();
  while (world_.clock.now() < asked + options_.interval * kIntervalsForReports) {
    for (const NodeId one : record.nodes()) {
      if (repair_.has_reported(one, asked)) answering.insert(one);
    }
    if (std::ranges::all_of(layout.ranges(), has_quorums)) return {};
    world_.tasks.sleep_until(yield, world_.clock.now() + options_.interval / 10);
  }
  // A silent member is in no quorum, so its removal costs none.
  if (!answering.contains(node)) return {};
  std::string silent;
  for (const NodeId one : after.nodes()) {
    if (!answering.contains(one))
      silent += (silent.empty() ? "" : ", ") + std::to_string(one.value);
  }
  return Error{Errc::kInvalid,
               "keys would have no quorum afterwards, because node " + silent +
                   " does not answer; start or remove that node first, or add --force"};
}

Status Membership::remove(Yield& yield, NodeId node, std::optional<std::uint64_t> epoch,
                          bool is_forced) {
  if (!is_forced && discovery_ != nullptr) {
    if (Status kept = check_quorums_without(yield, node); !kept) return kept;
  }
  for (;;) {
    if (const Status fetched = fetch_for_change(yield); !fetched) return fetched.error();
    const Record& record = local_.record();
    if (epoch && *epoch != record.epoch) {
      return Error{Errc::kExists, "the ring has epoch " + std::to_string(record.epoch) + " by now"};
    }
    if (!record.nodes().contains(node)) {
      return Error{Errc::kNotFound, "node " + std::to_string(node.value) + " is no member"};
    }
    if (find_member(record.wanted, node) == nullptr) return {};
    const Record next = with_wanted(record, without(record.wanted, node));
    if (const auto problem = problem_of(next)) return Error{Errc::kInvalid, *problem};
    Status stored = propose(yield, next);
    if (stored || stored.error().code != Errc::kExists) return stored;
  }
}

Result<NodeId> Membership::reserve(Yield& yield, const std::string& address) {
  for (;;) {
    if (const Status fetched = fetch_for_change(yield); !fetched) return fetched.error();
    Record next = local_.record();
    std::set<NodeId> used = next.nodes();
    for (const auto& [disk, node] : local_.state().view.disks) used.insert(node);
    for (const auto& [node, addresses] : next.addresses) {
      if (addresses.peers == address) return node;
      used.insert(node);
    }
    NodeId number(1);
    while (used.contains(number)) number = number.next();
    // The discovery accepts one record for each epoch, so two nodes never get the same number.
    ++next.epoch;
    next.addresses[number].peers = address;
    const Status stored = propose(yield, next);
    if (stored) return number;
    if (stored.error().code != Errc::kExists) return stored.error();
  }
}

// ---- other nodes ----

void Membership::receive_view(NodeId from, Message message) {
  if (message.stamp == local_.stamp()) return;
  views_.insert_or_assign(from, std::move(message));
  has_views_.set();
}

void Membership::follow_peers(Yield& yield) {
  for (;;) {
    has_views_.wait(yield);
    has_views_.clear();
    for (const auto& [from, message] : std::exchange(views_, {})) {
      // An empty node accepts views of any ring, until it has adopted the first.
      if (is_other_ring(local_.state().view, *message.view)) continue;
      adopt(yield, *message.view);
      // The stamps still differ if this node has something that the sender's view lacks.
      if (message.stamp != local_.stamp()) remote_.send_view(from);
    }
  }
}

void Membership::adopt(Yield& yield, const View& view) {
  bool is_replaced = false;
  bool is_outdated = false;
  local_.update(yield, [&](State& state) {
    View& own = state.view;
    // A node may join under a number that has left. It learns of those earlier disks only now.
    const bool is_new = own.disks.contains(new_disk_) && state.informed == 0 &&
                        find_member(own.record.members, world_.self) == nullptr;
    // The node has run on another disk meanwhile, and this one lacks what that has acknowledged.
    const bool has_other_disk =
        std::any_of(view.disks.begin(), view.disks.end(), [&](const auto& disk) {
          return disk.second == world_.self && !own.disks.contains(disk.first);
        });
    is_replaced = state.whole && !is_new && has_other_disk;
    is_outdated = hash_ring::was_whole_elsewhere(own.disks, view.disks, world_.self);
    if (is_replaced) return;
    state.is_back = state.is_back && !is_outdated;
    // The data may be a copy that was taken during a refill.
    const auto is_of_other = [this](const auto& disk) { return disk.second != world_.self; };
    const bool has_met_others =
        std::ranges::any_of(own.disks, is_of_other) && !own.disks.contains(new_disk_);
    if (has_other_disk && has_met_others && !state.old_floor) state.old_floor = 0;
    if (own.disks.empty()) {
      own.disks[new_disk_] = world_.self;
      state.past.disk = new_disk_;
      // The ring of this backup may have run for long. Then the rows are an old copy.
      if (local_.is_restored()) state.old_floor = 0;
      if (view.record.ring == new_disk_) state.created_at = options_.addresses.peers;
      if (view.record.ring == local_.restored_ring())
        state.listed = directory::list_nodes({options_.listed.begin(), options_.listed.end()},
                                             {options_.addresses.http});
    }
    // The union of the disks and the later record do not depend on the order in which views arrive.
    // So all nodes reach the same view, and the same stamp.
    own.disks.insert(view.disks.begin(), view.disks.end());
    // A directory of release 0.2.0 may hold the record without its protocol.
    const auto rank = [](const Record& record) { return std::pair(record.epoch, record.protocol); };
    if (rank(view.record) > rank(own.record)) {
      if (view.record.protocol > own.record.protocol) world_.trace.reached(kProtocolRaised);
      own.record = view.record;
    }
    state.joined = state.joined || own.record.nodes().contains(world_.self);
  });
  if (is_replaced && replaced_) replaced_(/*is_back=*/!is_outdated);
}

}  // namespace plumbline::ring
