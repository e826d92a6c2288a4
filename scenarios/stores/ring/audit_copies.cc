// The invariants of RingAudit about single copies, and about the quorums that hold them.

#include <algorithm>

#include "nodes/base/little_endian.h"
#include "nodes/ring/repair.h"
#include "scenarios/stores/ring/ring_audit.h"

namespace plumbline::scenarios {

ring::Processor::Done RingAudit::begin_operation(NodeId node, const Bytes& key, bool writes) {
  const ring::LocalKVRepo& local = running_.at(node).node->local();
  const Version earlier = facts_of(key).acknowledged_before(TrueTime::never());
  return [=, this, &local, epoch = local.record().epoch](const quorum::Copy& result) {
    const Version& version = result.version;
    const bool is_in_order = version.node ? version > earlier || (!writes && version == earlier)
                                          : !earlier.node || is_deleted_for_good(key, earlier);
    if (!is_in_order) {
      object("versions-in-order", node,
             std::string("ends a ") + (writes ? "write" : "read") + " that has missed " +
                 name_copy(key, earlier) + ", which was acknowledged before it began");
    }
    if (!version.node) return;
    KeyFacts& facts = facts_of(key);
    if (version > facts.acknowledged_before(TrueTime::never())) {
      facts.acknowledged[cluster_.now()] = version;
    }
    check_quorums(key);
    if (epoch == local.record().epoch)
      check_owners(key, version, epoch, plan_of(key, epoch).others);
  };
}

// A node that lags may still coordinate reads, so each epoch counts that some node has.
void RingAudit::check_quorums(const Bytes& key) {
  const Version version = facts_of(key).acknowledged_before(TrueTime::never());
  std::set<std::uint64_t> checked = {0};
  for (const auto& [node, disk] : disks_) {
    const std::uint64_t epoch = disk.state().view.record.epoch;
    if (checked.insert(epoch).second)
      check_owners(key, version, epoch, plan_of(key, epoch).readers);
  }
}

void RingAudit::check_owners(const Bytes& key, const Version& version, std::uint64_t epoch,
                             const quorum::Owners& owners) {
  std::string names;
  const std::size_t lacking = owners.count([&](NodeId node) {
    const DiskMirror& disk = disks_[node];
    const bool may_answer = disk.counts_in_quorums() && disk.state().view.record.epoch <= epoch;
    if (!may_answer || has(node, key, version)) return false;
    names += " " + name_of(node);
    return true;
  });
  if (lacking == 0 || lacking < owners.quorums.read) return;
  fail_("quorums-have-writes", name_copy(key, version) + " is acknowledged, but a read quorum of " +
                                   "its owners in epoch " + std::to_string(epoch) +
                                   " lacks it:" + names);
}

// A version that is later than all before has its time from a clock. With fixed members it is known
// which clocks the coordinator has compared.
void RingAudit::check_date(NodeId node, const ring::Entry& entry) {
  const std::int64_t time = entry.copy.version.time;
  const bool is_from_clock = time > latest_version_time_ + 1;  // a mark adds 1
  latest_version_time_ = std::max(latest_version_time_, time);
  if (!is_from_clock || options_.copies == 1 || has_discovery_) return;
  Running& running = running_.at(node);
  std::vector<WallTime> others;
  for (const hash_ring::Member& member : options_.founders) {
    if (member.node == node) continue;
    if (!running.node->repair().is_reachable(member.node)) return;
    others.push_back(clocks_[member.node]);
  }
  running.knows_clocks = std::min(running.knows_clocks, cluster_.now() + options_.interval);
  std::sort(others.begin(), others.end());
  const Duration slack =
      quorum::PeerClocks::kTolerance + seconds(2) + (cluster_.now() - TrueTime{}) * 2;
  if (cluster_.now() < running.knows_clocks || time <= (others[others.size() / 2] + slack).ns)
    return;
  object(
      "versions-in-order", node,
      "makes " + name_copy(entry.key, entry.copy.version) + ", which is far ahead of most clocks");
}

void RingAudit::check_new_copy(NodeId node, const ring::Entry& entry) {
  const DiskMirror& disk = disks_[node];
  const std::uint64_t epoch = disk.state().view.record.epoch;
  const Version& version = entry.copy.version;
  const auto refuse = [&](const char* property, const char* why) {
    object(property, node, "stores " + name_copy(entry.key, version) + why);
  };
  if (epoch == 0 || !plan_of(entry.key, epoch).has(node)) {
    return refuse("owners-keep-copies", ", which it does not own");
  }
  if (const auto held = disk.copies().find(entry.key); held != disk.copies().end()) {
    const quorum::Copy& before = held->second.copy;
    if (version < before.version || entry.copy.removed < before.removed) {
      refuse("owners-keep-copies", " in place of a later one");
    }
  }
  const auto [known, is_new] = versions_.emplace(version, entry.key);
  if (known->second != entry.key) refuse("versions-in-order", ", which another write has too");
  const bool is_current = epoch == epochs_.rbegin()->first && !disk.is_old_copy();
  if (is_new && version.time < std::max(disk.state().horizon.fence, is_current ? floor_ : 0)) {
    refuse("deletes-are-final", ", which no owner has had, after the fence has passed it");
  }
  if (!entry.copy.value) facts_of(entry.key).tombstones.insert(version);
}

void RingAudit::check_removed_copy(NodeId node, const ring::Entry& entry) {
  const ring::State& state = disks_[node].state();
  if (!plan_of(entry.key, state.view.record.epoch).has(node)) return;
  if (!entry.copy.value && entry.copy.version.time < state.horizon.floor) return;
  object("owners-keep-copies", node,
         "removes " + name_copy(entry.key, entry.copy.version) + ", which it owns");
}

// The owner may have left, and may have joined again while the removal was waiting for the disk.
void RingAudit::check_removed_hint(NodeId node, const Bytes& row, const ring::Entry& entry) {
  const NodeId owner(number_at<std::uint32_t>(row, 1));
  if (answered_writes_.contains({owner, entry.copy.version})) return;
  bool was_member = false;
  for (const auto& [epoch, facts] : epochs_) {
    if (was_member && !facts.record.nodes().contains(owner)) return;
    was_member = facts.record.nodes().contains(owner);
  }
  object("hints-arrive", node,
         "removes its hint with " + name_copy(entry.key, entry.copy.version) + " before " +
             name_of(owner) + " has answered it");
}

}  // namespace plumbline::scenarios
