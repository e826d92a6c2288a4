#include "nodes/etcd/mvcc/gaps.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/etcd/mvcc/change_scan.h"

namespace plumbline::mvcc {
namespace {

constexpr std::uint64_t kGapKeysMin = 32;
constexpr std::size_t kGapsMax = 256;
constexpr std::size_t kGapBytesMax = 4096;
// A deleted key costs a search, and a change only a step.
constexpr std::uint64_t kChangesPerKey = 4;

const Bytes& end_of(const Gap& gap) { return gap.versions.end; }

// Adds the parts of `old` that no newer gap has.
void add_uncovered(Gap old, const std::vector<Gap>& newer, std::vector<Gap>& into) {
  auto next = std::ranges::upper_bound(newer, old.versions.begin, {}, end_of);
  for (; next != newer.end() && next->versions.begin < old.versions.end; ++next) {
    if (old.versions.begin < next->versions.begin)
      into.push_back({{old.versions.begin, next->versions.begin}, old.before, old.keys});
    old.versions.begin = next->versions.end;
  }
  if (old.versions.begin < old.versions.end) into.push_back(std::move(old));
}

}  // namespace

GapWalk::GapWalk(const Backend& backend, const GapMemory& memory, Revision at)
    : backend_(backend),
      memory_(memory),
      known_(*memory.gaps),
      before_(at < memory.next_change.revision ? Position{at.next(), 0} : memory.next_change),
      keys_min_(marks::unusual("mvcc.short_gap") ? 1 : kGapKeysMin) {}

GapWalk::~GapWalk() {
  if (found_.empty()) return;
  std::vector<Gap> all = found_;
  for (std::size_t i = 0; known_ && i < known_->size(); ++i)
    add_uncovered((*known_)[i], found_, all);
  if (const std::size_t most = marks::limit("mvcc.one_gap", kGapsMax, 1); all.size() > most) {
    std::ranges::stable_sort(all, std::greater(),
                             [](const Gap& gap) { return std::pair(gap.before, gap.keys); });
    all.resize(most);
  }
  std::ranges::sort(all, {}, end_of);
  *memory_.gaps = std::make_shared<const std::vector<Gap>>(std::move(all));
}

std::optional<Bytes> GapWalk::pass(const Bytes& group) {
  if (open_.keys++ == 0) open_.versions.begin = group;
  if (!known_) return std::nullopt;
  const auto gap = std::ranges::upper_bound(*known_, group, {}, end_of);
  if (gap == known_->end() || group < gap->versions.begin) return std::nullopt;
  if (std::exchange(within_, &*gap) != &*gap) exceptions_ = find_exceptions(*gap);
  if (!exceptions_) return std::nullopt;
  open_.keys = std::max(open_.keys, gap->keys);
  // The jump must end at the next key that may be present, or the scan would omit that key.
  const auto next = std::ranges::upper_bound(*exceptions_, group);
  return next == exceptions_->end() ? gap->versions.end : *next;
}

void GapWalk::arrive(const Bytes& end) {
  const std::uint64_t keys = std::exchange(open_.keys, 0);
  if (keys < keys_min_ || found_.size() == kGapsMax) return;
  if (open_.versions.begin.size() + end.size() <= kGapBytesMax)
    found_.push_back({{open_.versions.begin, end}, before_, keys});
}

std::optional<std::vector<Bytes>> GapWalk::find_exceptions(const Gap& gap) const {
  const auto [from, until] = std::minmax(gap.before, before_);
  std::uint64_t changes_left = kChangesPerKey * gap.keys + kGapKeysMin;
  // A gap is usable only with all changes between its moment and that of the scan. A snapshot that
  // is older than the gap lacks some of them, and a compaction may have removed some.
  if (until > memory_.next_change || number_of(from.revision) <= memory_.compacted ||
      until.revision.value - from.revision.value > changes_left) {
    return std::nullopt;
  }
  // A key that is present for the scan was created after the gap's moment, or deleted before it.
  const int wanted = gap.before < before_ ? 1 : -1;
  std::vector<Bytes> groups;
  if (from == until) return groups;
  for (ChangeScan scan(backend_, from); scan.next() && scan.position() < until;) {
    if (changes_left-- == 0) return std::nullopt;
    if (scan.added_keys() != wanted) continue;
    Bytes group = first_version_key(scan.key());
    if (group >= gap.versions.begin && group < gap.versions.end) groups.push_back(std::move(group));
  }
  std::ranges::sort(groups);
  return groups;
}

}  // namespace plumbline::mvcc
