#include "nodes/storage/compaction_plan.h"

#include <algorithm>
#include <cstddef>
#include <span>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::storage {
namespace {

using Run = std::span<const PlannedTable>;

constexpr std::uint64_t kLevelRatio = 10;
// Each piece costs a file, and two keys in each manifest. One that is too large is cut again.
constexpr std::uint64_t kPiecesOfCut = 4;

std::uint64_t bytes_in(Run tables) {
  std::uint64_t bytes = 0;
  for (const PlannedTable& table : tables) bytes += table.bytes;
  return bytes;
}

// The tables of a sorted level between the first and the last key of `upper`.
Run overlap_of(Run upper, Run level) {
  BytesView first = upper.front().first;
  BytesView last = upper.front().last;
  for (const PlannedTable& table : upper) {
    first = std::min<BytesView>(first, table.first);
    last = std::max<BytesView>(last, table.last);
  }
  const auto begin = std::partition_point(
      level.begin(), level.end(), [first](const PlannedTable& one) { return one.last < first; });
  return {begin, std::partition_point(begin, level.end(),
                                      [last](const auto& one) { return one.first <= last; })};
}

// The next level that has tables, or the last one.
int level_below(const Levels& levels, int level) {
  do {
    ++level;
  } while (level < kLastLevel && levels[level].empty());
  return level;
}

// The size above which a level gives tables to the next. It is zero for the levels that only hold
// pieces on their way down.
std::uint64_t limit_of(const Levels& levels, int level, const CompactionLimits& limits) {
  std::uint64_t bytes = bytes_in(levels[kLastLevel]);
  for (int below = kLastLevel; below > level; --below) {
    if (bytes <= limits.first_level_bytes) return 0;
    bytes /= kLevelRatio;
  }
  return std::max(bytes, limits.first_level_bytes);
}

CompactionStep merge_into(int level, Run upper, Run lower) {
  CompactionStep step{.bytes = bytes_in(upper) + bytes_in(lower), .level = level};
  for (const Run run : {upper, lower}) {
    for (const PlannedTable& table : run) step.inputs.push_back(table.name);
  }
  return step;
}

// Writes `upper` to `level` in a few pieces, each over at most half of `lower`, or over one table.
// So there are at least two if `lower` has two tables.
CompactionStep cut_into(int level, Run upper, Run lower, std::uint64_t budget) {
  CompactionStep step = merge_into(level, upper, {});
  const std::uint64_t all = bytes_in(lower);
  const std::uint64_t most = std::max(std::min(budget, all) / 2, all / kPiecesOfCut);
  std::uint64_t covered = 0;
  for (const PlannedTable& table : lower) {
    if (covered > 0 && covered + table.bytes > most) {
      step.cuts.push_back(table.first);
      covered = 0;
    }
    covered += table.bytes;
  }
  return step;
}

// Takes the table that rewrites the least of the next level for its own size. Only a merge frees
// space, so a cut comes last.
CompactionStep push_down(const Levels& levels, int level, std::uint64_t budget, bool only_old) {
  const int below = level_below(levels, level);
  Run upper;
  std::pair<bool, std::uint64_t> least;  // whether it must be cut, and its cost
  for (const PlannedTable& table : levels[level]) {
    if (only_old && !table.is_old) continue;
    const Run lower = overlap_of({&table, 1}, levels[below]);
    const std::pair cost(lower.size() > 1 && table.bytes + bytes_in(lower) > budget,
                         1024 * bytes_in(lower) / (table.bytes + 1));
    if (!upper.empty() && cost >= least) continue;
    upper = {&table, 1};
    least = cost;
  }
  PLUMB_ASSERT(!upper.empty());
  const Run lower = overlap_of(upper, levels[below]);
  return least.first ? cut_into(level, upper, lower, budget) : merge_into(below, upper, lower);
}

// A new table cannot be cut within its level, so its pieces go to an empty level in between.
CompactionStep push_new_tables(const Levels& levels, const CompactionLimits& limits) {
  int level = level_below(levels, 0);
  while (level > 1 && limit_of(levels, level - 1, limits) != 0) --level;
  Run upper = levels[0];
  const auto merged = [&] { return merge_into(level, upper, overlap_of(upper, levels[level])); };
  if (CompactionStep all = merged(); all.bytes <= limits.budget) return all;
  std::size_t count = 1;
  for (std::uint64_t bytes = upper.front().bytes; count < upper.size(); ++count) {
    bytes += upper[count].bytes;
    if (bytes > limits.budget / 2) break;
  }
  upper = upper.first(count);
  const Run lower = overlap_of(upper, levels[level]);
  if (lower.empty() || merged().bytes <= limits.budget) return merged();
  if (level == 1) return push_down(levels, level, limits.budget, /*only_old=*/false);
  return cut_into(level - 1, upper, lower, limits.budget);
}

}  // namespace

void add_table(Levels& levels, int level, PlannedTable table) {
  std::vector<PlannedTable>& tables = levels.at(level);
  if (level == 0 || tables.empty() || tables.back().last != table.first)
    return tables.push_back(std::move(table));
  tables.back().last = std::move(table.last);
  tables.back().bytes += table.bytes;
  tables.back().is_old = tables.back().is_old || table.is_old;
}

std::optional<CompactionStep> plan_upkeep(const Levels& levels, const CompactionLimits& limits) {
  for (int level = 1; level < kLastLevel; ++level) {
    if (bytes_in(levels[level]) > limit_of(levels, level, limits))
      return push_down(levels, level, limits.budget, /*only_old=*/false);
  }
  if (std::cmp_less(levels[0].size(), kTablesPerCompaction)) return std::nullopt;
  return push_new_tables(levels, limits);
}

std::optional<CompactionStep> plan_rewrite(const Levels& levels, const CompactionLimits& limits,
                                           BytesView from) {
  for (int level = 0; level < kLastLevel; ++level) {
    if (std::ranges::none_of(levels[level], &PlannedTable::is_old)) continue;
    return level == 0 ? push_new_tables(levels, limits)
                      : push_down(levels, level, limits.budget, /*only_old=*/true);
  }
  const std::vector<PlannedTable>& last = levels[kLastLevel];
  const auto begin = std::ranges::find_if(
      last, [from](const PlannedTable& one) { return one.is_old && one.last >= from; });
  if (begin == last.end()) return std::nullopt;
  auto end = begin + 1;
  for (std::uint64_t bytes = begin->bytes; end != last.end() && end->is_old; ++end) {
    bytes += end->bytes;
    if (bytes > limits.budget) break;
  }
  CompactionStep step = merge_into(kLastLevel, {begin, end}, {});
  step.rewritten_to = (end - 1)->last;
  return step;
}

}  // namespace plumbline::storage
