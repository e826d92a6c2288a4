#include "nodes/ring/hash_ring/progress.h"

#include <algorithm>
#include <set>

namespace plumbline::hash_ring {
namespace {

std::set<NodeId> senders_of(const std::map<NodeId, Report>& reports, bool whole) {
  std::set<NodeId> nodes;
  for (const auto& [node, report] : reports) {
    if (report.whole == whole) nodes.insert(node);
  }
  return nodes;
}

}  // namespace

void Progress::note_pulled(NodeId source, const Report& report) {
  Report& known = pulled_[source];
  known.whole = known.whole || report.whole;
  known.is_back = report.is_back;
  known.is_restored = report.is_restored;
  known.fence = std::max(known.fence, report.fence);
}

bool Progress::is_refilled(const Layout& layout, bool accepts_loss) const {
  std::set<NodeId> empty;
  if (accepts_loss) {
    empty = senders_of(pulled_, false);
    empty.insert(self_);
  }
  return layout.is_refilled(self_, senders_of(pulled_, true), empty);
}

bool Progress::has_copied(const Layout& layout) const {
  return layout.has_copied(self_, senders_of(pulled_, true));
}

bool Progress::is_step_done(const Layout& layout, const Report& own) const {
  std::set<NodeId> stored = {self_};
  std::set<NodeId> copied;
  if (own.copied) copied.insert(self_);
  // A node reports only under a view that is on its disk, so any report shows that it is stored.
  for (const auto& [node, report] : reports_) {
    stored.insert(node);
    if (report.copied) copied.insert(node);
  }
  return layout.is_step_done(stored, copied);
}

bool Progress::all_support(const Record& record, std::uint32_t protocol) const {
  const std::set<NodeId> nodes = record.nodes();
  // A node without a report may be unable to follow the new protocol.
  return std::all_of(nodes.begin(), nodes.end(), [&](NodeId node) {
    return node == self_ || (reports_.contains(node) && reports_.at(node).protocol >= protocol);
  });
}

std::int64_t Progress::highest_fence() const {
  std::int64_t fence = 0;
  for (const auto* reports : {&reports_, &pulled_}) {
    for (const auto& [node, report] : *reports) fence = std::max(fence, report.fence);
  }
  return fence;
}

bool Progress::knows_fence(const Record& record) const {
  return std::any_of(reports_.begin(), reports_.end(), [&](const auto& one) {
    return one.second.whole && find_member(record.members, one.first) != nullptr;
  });
}

// A version reaches its first owner before that owner's fence passes it.
std::int64_t Progress::synced(const Record& record, std::int64_t own_fence) const {
  return least_of_members(record, pulled_, &Report::fence, own_fence);
}

std::int64_t Progress::floor(const Record& record, std::int64_t own_synced) const {
  return least_of_members(record, reports_, &Report::synced, own_synced);
}

std::int64_t Progress::least_of_members(const Record& record,
                                        const std::map<NodeId, Report>& reports,
                                        std::int64_t Report::* field, std::int64_t own) const {
  // During a change, nodes outside of `members` hold copies too, and this minimum would miss them.
  if (record.step != Step::kStable) return 0;
  std::int64_t least = own;
  for (const Member& member : record.members) {
    if (member.node == self_) continue;
    const auto found = reports.find(member.node);
    // One silent member stops the floor: it may hold a value whose tombstone it has not received.
    least = found == reports.end() ? 0 : std::min(least, found->second.*field);
  }
  return least;
}

}  // namespace plumbline::hash_ring
