#include "nodes/ring/hash_ring/disks.h"

#include <algorithm>
#include <set>

#include "nodes/base/hash.h"

namespace plumbline::hash_ring {

std::uint64_t unknown_disk_of(NodeId node) { return combine(hash_name("unknown"), node.value); }

std::uint64_t mark_of_whole(std::uint64_t disk) { return combine(hash_name("whole"), disk); }

bool has_had_other_disk(const Disks& disks, NodeId node) {
  return std::ranges::count(disks, node, &Disks::value_type::second) > 1;
}

bool was_whole_elsewhere(const Disks& own, const Disks& theirs, NodeId node) {
  return std::ranges::any_of(theirs, [&](const auto& disk) {
    const std::uint64_t mark = mark_of_whole(disk.first);
    return disk.second == node && theirs.contains(mark) && !own.contains(mark);
  });
}

Lack find_lack(const Layout& layout, const Disks& disks, NodeId self,
               const std::map<NodeId, Report>& reports) {
  std::set<NodeId> replaced;
  bool is_restored = false;
  for (const auto& [node, report] : reports) {
    if (!report.whole && has_had_other_disk(disks, node)) replaced.insert(node);
    is_restored = is_restored || report.is_restored;
  }
  Lack worst = Lack::kNothing;
  for (const Range& range : layout.ranges()) {
    const quorum::Owners& owners = range.plan.readers;
    const auto count = [&](bool Report::* has) {
      return owners.count(
          [&](NodeId one) { return reports.contains(one) && reports.at(one).*has; });
    };
    // Any N - W + 1 whole owners include one from the quorum of each acknowledged write.
    if (!range.plan.has(self) || count(&Report::whole) >= owners.meeting_writes()) continue;
    if (owners.count([&](NodeId one) { return !reports.contains(one); }) > 0) return Lack::kAnswers;
    // A write is lost only with all W disks that have acknowledged it. One of these was whole at
    // the time, because the write has first read from R whole owners. So nothing is lost either if
    // each owner is back on the last disk that was whole.
    const std::size_t others = owners.count([&](NodeId one) { return replaced.contains(one); });
    if (others >= owners.quorums.write && count(&Report::is_back) < others) {
      worst = std::max(worst, Lack::kData);
    } else if (is_restored && others + count(&Report::whole) + count(&Report::is_restored) == 0) {
      // All owners are new and empty, so they would serve this range without the restored keys.
      worst = Lack::kBackup;
    }
  }
  return worst;
}

}  // namespace plumbline::hash_ring
