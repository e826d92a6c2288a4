#include "scenarios/stores/raft/deletion_check.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "nodes/fiber/fiber.h"
#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/member_file.h"
#include "scenarios/spec/fault_kinds.h"
#include "scenarios/stores/invariants/majority.h"
#include "scenarios/stores/raft/raft_cluster.h"

namespace plumbline::scenarios {
namespace {

// No store can know at once that another node has lost its disk.
constexpr Duration kLossKnownAfter = seconds(2);
constexpr Duration kReplacedWithin = seconds(20);
// A snapshot needs space for its record in the log too.
constexpr std::uint64_t kSegmentsBesideSnapshot = 2;

std::string kib_text(std::uint64_t bytes) { return std::to_string(bytes >> 10) + " KiB"; }

}  // namespace

std::optional<DeletionCheck::Finding> DeletionCheck::after_event(NodeId node, bool is_forgetful) {
  const TrueTime now = cluster_.now();
  for (const auto& [other, deletion] : deletions_) {
    if (now < deletion.at + kReplacedWithin) continue;
    const auto due = deletions_.extract(NodeId(other));
    if (auto finding = check_replacement(due.key(), due.mapped())) return finding;
    break;
  }
  if (!is_forgetful && !cluster_.disk_was_wiped(node)) {
    lost_since_.erase(node);
    return std::nullopt;
  }
  const TrueTime since = lost_since_.try_emplace(node, now).first->second;
  const bool is_judged = deletions_.contains(node) && deletions_.at(node).at >= since;
  if (is_judged || !is_deleting(node)) return std::nullopt;
  const Copies copies = groups_.copies_on(node);
  deletions_[node] = {now, copies};
  if (auto finding = check_majorities(node, copies)) return finding;
  // A damaged node may need a snapshot although its log is complete.
  return cluster_.disk_was_damaged(node) ? std::nullopt : check_cause(node, copies);
}

// From this record on, each start of the node deletes its files.
bool DeletionCheck::is_deleting(NodeId node) const {
  const auto past =
      replica::read_member_file(Yield::never(), *cluster_.simulation().current_image(node));
  return past && *past && (*past)->gives_up;
}

std::optional<DeletionCheck::Finding> DeletionCheck::check_majorities(NodeId node,
                                                                      const Copies& copies) const {
  for (const auto& [group, copy] : copies) {
    if (!copy.last) continue;
    raft::Voters others;
    for (const auto& [holder, replica] : groups_.holders_of(group, copy.last)) {
      const auto lost = lost_since_.find(holder);
      const bool is_lost =
          lost != lost_since_.end() && lost->second + kLossKnownAfter < cluster_.now();
      if (holder != node && !is_lost) others.push_back(replica);
    }
    if (may_decide(copy.members, others)) continue;
    return Finding{"deletion-leaves-a-majority",
                   name_of(node) + " deletes its state with the committed entry " +
                       std::to_string(copy.last.value) + " of group " +
                       std::to_string(group.value) + ", which only " +
                       std::to_string(others.size()) + " other of " + raft::describe(copy.members) +
                       " has synced"};
  }
  return std::nullopt;
}

// No snapshot is larger than all files of its sender.
std::optional<DeletionCheck::Finding> DeletionCheck::check_cause(NodeId node,
                                                                 const Copies& copies) const {
  constexpr const char* kProperty = "deletion-is-needed";
  if (std::ranges::none_of(copies, [](const auto& one) { return one.second.needs_snapshot; }))
    return Finding{kProperty, name_of(node) + " deletes its state, although it needs no snapshot"};
  const sim::Simulation& simulation = cluster_.simulation();
  std::uint64_t snapshot = 0;
  for (const NodeId other : cluster_.nodes()) {
    if (other != node) snapshot = std::max(snapshot, simulation.disk(other).named_bytes());
  }
  const auto segment = static_cast<std::uint64_t>(cluster_.scenario().cluster.segment_kib.low)
                       << 10;
  const std::uint64_t own = simulation.disk(node).named_bytes();
  const std::uint64_t volume = simulation.disk_capacity(node);
  if (own + snapshot + kSegmentsBesideSnapshot * segment > volume) return std::nullopt;
  return Finding{kProperty, name_of(node) +
                                " deletes its state, although its own files are not the cause: " +
                                "they take " + kib_text(own) + ", a snapshot at most " +
                                kib_text(snapshot) + ", and its volume has " +
                                (volume == UINT64_MAX ? "no limit" : kib_text(volume))};
}

// The check of recovery covers this only after the other program has ended. One that takes space at
// once also takes what a node hands from one of its files to the next, so it excuses the node.
std::optional<DeletionCheck::Finding> DeletionCheck::check_replacement(
    NodeId node, const Deletion& deletion) const {
  const auto is_excuse = [&](const FaultPeriod& period) {
    const bool polls_later = period.fault.kind == FaultKind::kOtherProgram &&
                             other_program_of(period.fault).every.ns != 0 &&
                             period.started >= deletion.at &&
                             period.fault.nodes == std::vector{node.value};
    return period.ended >= deletion.at && !polls_later;
  };
  const auto has_begun_since = [&](const FaultPeriod& one) { return one.started >= deletion.at; };
  if (std::ranges::any_of(cluster_.fault_periods(), is_excuse) ||
      std::ranges::none_of(cluster_.fault_periods(), has_begun_since))
    return std::nullopt;
  for (const auto& [group, copy] : deletion.copies) {
    const auto is_new = [&members = copy.members](const auto& holder) {
      return !raft::is_member(members, holder.second);
    };
    if (!copy.last || std::ranges::any_of(groups_.holders_of(group, copy.last), is_new)) continue;
    return Finding{"deleted-copy-is-replaced",
                   name_of(node) + " has deleted its state at " + seconds_text(deletion.at) +
                       ", and still has no new copy of group " + std::to_string(group.value) +
                       "; another program has begun to take free space only afterwards"};
  }
  return std::nullopt;
}

}  // namespace plumbline::scenarios
