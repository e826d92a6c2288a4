// The invariants of RingAudit about what a node concludes from the reports of the others: that it
// is refilled, that a step of a change is done, and that tombstones may be removed.

#include <algorithm>

#include "scenarios/stores/ring/ring_audit.h"

namespace plumbline::scenarios {
namespace {

bool gains_range(NodeId node, const quorum::Plan& plan) {
  const bool has_other_quorums = plan.readers.nodes.size() != plan.others.nodes.size();
  return plan.others.has(node) && (!plan.readers.has(node) || has_other_quorums);
}

}  // namespace

void RingAudit::note_state(NodeId node, const ring::State& before) {
  const ring::State& state = disks_[node].state();
  const hash_ring::Record& record = state.view.record;
  if (!epochs_.contains(record.epoch)) {
    check_next_record(node, record);
    epochs_[record.epoch] = {.record = record, .layout = {record, options_.hash}};
  }
  epochs_.at(record.epoch).stored_by.insert(node);
  facts_of(state.view);
  if (record.epoch < before.view.record.epoch || (before.joined && !state.joined) ||
      !std::ranges::includes(state.view.disks, before.view.disks)) {
    object("views-grow", node, "stores a view that lacks a part of its view before");
  }
  if (before.view.disks.empty()) {
    const auto had_disk = [&](const auto& other) {
      return other.first != node && other.second.state().view.disks.contains(state.past.disk);
    };
    if (!state.view.disks.contains(state.past.disk) || std::ranges::any_of(disks_, had_disk)) {
      object("views-grow", node, "begins an empty disk without a new number");
    }
  }
  check_horizon(node, before);
  const bool is_refilled = state.whole && !before.whole;
  // The end of a refill may add a mark to the view under which the node has copied.
  if (is_refilled) check_transfer(node, before.view, /*is_refill=*/true);
  if (!is_refilled && record.epoch == before.view.record.epoch) return;
  for (const auto& [key, facts] : keys_) check_quorums(key);
}

// `node` is the first to store the record. Any node may have proposed it.
void RingAudit::check_next_record(NodeId node, const hash_ring::Record& next) {
  using enum hash_ring::Step;
  if (!epochs_.contains(next.epoch - 1)) return;
  const EpochFacts& last = epochs_.at(next.epoch - 1);
  const auto refuse = [&](const std::string& why) {
    object("changes-in-steps", node, "has epoch " + std::to_string(next.epoch) + ", " + why);
  };
  const bool switches = last.record.step != kSwitched && next.step == kSwitched;
  const bool ends = last.record.step == kSwitched && next.step != kSwitched;
  if (next.members != (ends ? last.record.next : last.record.members) ||
      (next.step == kSwitched && next.next != last.record.next)) {
    return refuse("whose owners do not follow from the epoch before");
  }
  for (const hash_ring::Range& range : last.layout.ranges()) {
    const quorum::Owners& others = range.plan.others;
    const std::size_t unaware = others.count([&](NodeId one) {
      return switches ? gains_range(one, range.plan) && !last.copied_by.contains(one)
                      : !last.stored_by.contains(one);
    });
    if (unaware == 0) continue;
    if (switches) return refuse("which switches to an owner that has not copied its ranges");
    if (ends && unaware >= others.quorums.read) {
      return refuse("which ends a change although a read quorum has not stored the switch");
    }
  }
}

void RingAudit::check_horizon(NodeId node, const ring::State& before) {
  const ring::State& state = disks_[node].state();
  const quorum::Horizon& horizon = state.horizon;
  const bool keeps_disk = state.past.disk == before.past.disk;
  if (horizon.floor > horizon.fence || horizon.fence > horizon.mark ||
      horizon.fence < before.horizon.fence ||
      (keeps_disk && horizon.floor < before.horizon.floor)) {
    object("deletes-are-final", node,
           "lowers its fence or floor, or breaks floor <= fence <= mark");
  }
  // No clock runs twice as fast as the true one.
  if (horizon.fence > 0 && (cluster_.now() - TrueTime{}) * 2 < options_.tombstone_ttl) {
    object("deletes-are-final", node, "raises its fence before any tombstone has reached its TTL");
  }
  if (horizon.floor <= before.horizon.floor) return;
  check_all_reported(node, state.view, &ring::Report::synced, horizon.floor);
  check_synced(node, state.view, horizon.floor);
  floor_ = std::max(floor_, horizon.floor);
}

void RingAudit::check_report(NodeId from, NodeId to, const ring::Report& report) {
  const ring::State& state = running_.at(from).node->local().state();
  if (((report.whole || report.copied) && !state.whole) ||
      std::max(report.fence, report.synced) > state.horizon.fence) {
    object("honest-answers", from, "reports more progress than its disk has");
  }
  std::map<NodeId, Reports>& reports = facts_of(state.view).reports;
  ring::Report& checked = reports[from][from];
  if (report.copied && !checked.copied && state.view.record.step == hash_ring::Step::kCopying) {
    check_transfer(from, state.view, /*is_refill=*/false);
    epochs_.at(state.view.record.epoch).copied_by.insert(from);
  }
  if (report.synced > checked.synced) check_synced(from, state.view, report.synced);
  for (ring::Report* const most : {&checked, &reports[to][from]}) {
    most->whole = most->whole || report.whole;
    most->copied = most->copied || report.copied;
    most->fence = std::max(most->fence, report.fence);
    most->synced = std::max(most->synced, report.synced);
  }
}

// The node claims to have the ranges that it has lost with a disk, or that it gains in a change.
// It needs a source from each write quorum, and so has each write from before the view.
void RingAudit::check_transfer(NodeId node, const ring::View& view, bool is_refill) {
  const auto is_claimed = [&](const quorum::Plan& plan) {
    return is_refill ? plan.has(node) : gains_range(node, plan);
  };
  const auto refuse = [&](const std::string& why) {
    object("transfers-are-complete", node,
           (is_refill ? "ends its refill " : "reports its new ranges as copied ") + why);
  };
  if (disks_[node].is_old_copy()) return;
  const Reports& reports = facts_of(view).reports[node];
  for (const hash_ring::Range& range : epochs_.at(view.record.epoch).layout.ranges()) {
    const quorum::Owners& sources = range.plan.readers;
    const auto is_silent = [&](NodeId one) { return one != node && !reports.contains(one); };
    const auto is_no_source = [&](NodeId one) {
      return one == node ? is_refill : is_silent(one) || !reports.at(one).whole;
    };
    if (!is_claimed(range.plan) || (is_refill && sources.count(is_silent) == 0)) continue;
    if (sources.count(is_no_source) >= sources.quorums.write) {
      return refuse("although a write quorum of the owners has not been its source");
    }
  }
  const TrueTime since = facts_of(view).first_stored;
  for (const auto& [key, facts] : keys_) {
    const Version version = facts.acknowledged_before(since);
    if (is_claimed(plan_of(key, view.record.epoch)) && !has(node, key, version)) {
      return refuse("without " + name_copy(key, version) + ", which is acknowledged");
    }
  }
}

// The node claims to have all versions before `synced` that any owner will ever have.
void RingAudit::check_synced(NodeId node, const ring::View& view, std::int64_t synced) {
  check_all_reported(node, view, &ring::Report::fence, synced);
  if (disks_[node].is_old_copy()) return;
  for (const auto& [other, disk] : disks_) {
    if (other == node || !disk.counts_in_quorums() || disk.state().view != view) continue;
    for (const auto& [key, held] : disk.copies()) {
      const Version& version = held.copy.version;
      if (version.time >= synced || has(node, key, version)) continue;
      const quorum::Plan& plan = plan_of(key, view.record.epoch);
      if (!plan.has(node) || !plan.has(other)) continue;
      return object("deletes-are-final", node,
                    "lets the floor pass " + name_copy(key, version) + ", which it lacks and " +
                        name_of(other) + " has");
    }
  }
}

void RingAudit::check_all_reported(NodeId node, const ring::View& view,
                                   std::int64_t ring::Report::* field, std::int64_t time) {
  const Reports& reports = facts_of(view).reports[node];
  for (const NodeId other : view.record.nodes()) {
    if (other == node || (reports.contains(other) && reports.at(other).*field >= time)) continue;
    return object("deletes-are-final", node,
                  "goes on with the removal of tombstones before " + name_of(other) +
                      " has reported the step before");
  }
}

}  // namespace plumbline::scenarios
