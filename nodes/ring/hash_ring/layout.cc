// The conditions under which a range changes its owners. They all rest on two facts about N owners:
// any N - W + 1 of them include one of each write quorum, and any N - R + 1 include one of each
// read quorum.

#include "nodes/ring/hash_ring/layout.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::hash_ring {
namespace {

quorum::Owners owners_at(const Position& position, const HashRing& ring, const Settings& settings) {
  quorum::Owners owners{ring.owners_of(position), settings.quorums};
  const auto majority = static_cast<std::uint32_t>(owners.nodes.size() / 2 + 1);
  // With fewer members than copies, R or W may be out of reach. Two majorities still overlap.
  if (owners.nodes.size() < settings.copies) owners.quorums = {majority, majority};
  PLUMB_ASSERT(owners.nodes.size() <= settings.copies);
  return owners;
}

std::size_t count_among(const quorum::Owners& owners, const std::set<NodeId>& nodes) {
  return owners.count([&](NodeId node) { return nodes.contains(node); });
}

}  // namespace

Layout::Layout(const Record& record, const HashFunc& hash) : step_(record.step) {
  const Settings& settings = record.settings;
  const HashRing before(record.members, settings.copies, settings.points, hash);
  const HashRing after = step_ == Step::kStable
                             ? before
                             : HashRing(record.next, settings.copies, settings.points, hash);
  std::set<Position> cuts = {{INT64_MIN, INT64_MIN}};
  for (const HashRing* ring : {&before, &after}) {
    for (const Position& position : ring->positions()) cuts.insert(position);
  }
  for (const Position& cut : cuts) {
    quorum::Plan plan{owners_at(cut, before, settings), owners_at(cut, after, settings)};
    if (step_ == Step::kSwitched) std::swap(plan.readers, plan.others);
    const bool stays = std::is_permutation(plan.readers.nodes.begin(), plan.readers.nodes.end(),
                                           plan.others.nodes.begin(), plan.others.nodes.end());
    if (stays) plan.others = {};
    ranges_.push_back({cut, std::move(plan)});
    PLUMB_ASSERT(step_ != Step::kStable || stays, "only a change gives a range other owners");
  }
}

std::size_t Layout::index_of(const Position& position) const {
  // A key exactly on a point is in the range that begins there, as in HashRing::owners_of().
  const auto after = std::partition_point(ranges_.begin() + 1, ranges_.end(),
                                          [&](const Range& one) { return one.begin <= position; });
  return static_cast<std::size_t>(after - ranges_.begin()) - 1;
}

// With another number of owners the quorums differ, so that owners that stay must copy too.
bool Layout::gains(NodeId node, const quorum::Plan& plan) const {
  if (step_ != Step::kCopying || !plan.others.has(node)) return false;
  return !plan.readers.has(node) || plan.readers.nodes.size() != plan.others.nodes.size();
}

bool Layout::has_copied(NodeId node, const std::set<NodeId>& sources) const {
  return std::all_of(ranges_.begin(), ranges_.end(), [&](const Range& range) {
    if (!gains(node, range.plan)) return true;
    const quorum::Owners& old = range.plan.readers;
    // Together, these sources have each write that is completed under an earlier view. With fewer
    // sources, the new owner could serve reads without such a write.
    return count_among(old, sources) + (old.has(node) ? 1 : 0) >= old.meeting_writes();
  });
}

bool Layout::is_refilled(NodeId node, const std::set<NodeId>& sources,
                         const std::set<NodeId>& empty) const {
  return std::all_of(ranges_.begin(), ranges_.end(), [&](const Range& range) {
    if (!range.plan.has(node)) return true;
    const quorum::Owners& readers = range.plan.readers;
    const std::size_t whole = count_among(readers, sources);
    // The lost disk may have been one of the W that acknowledged a write. If the node answered
    // without that write, a read quorum could miss it.
    return whole >= readers.meeting_writes() ||
           whole + count_among(readers, empty) == readers.nodes.size();
  });
}

bool Layout::is_step_done(const std::set<NodeId>& stored, const std::set<NodeId>& copied) const {
  if (step_ == Step::kStable) return false;
  return std::all_of(ranges_.begin(), ranges_.end(), [&](const Range& range) {
    const quorum::Owners& others = range.plan.others;
    if (others.nodes.empty()) return true;
    // After the switch, `others` are the old owners. Writes must reach them for as long as a
    // coordinator that lags could still find a read quorum among them.
    if (step_ == Step::kSwitched) return count_among(others, stored) >= others.meeting_reads();
    const auto lacks = [&](NodeId node) {
      return gains(node, range.plan) && !copied.contains(node);
    };
    return others.count(lacks) == 0;
  });
}

}  // namespace plumbline::hash_ring
