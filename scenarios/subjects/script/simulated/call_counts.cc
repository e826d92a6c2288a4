#include "scenarios/subjects/script/simulated/call_counts.h"

#include <algorithm>
#include <bit>
#include <span>

#include "scenarios/subjects/command/crash_points/call_text.h"

namespace plumbline::servers {
namespace {

// A sync of several pages can be torn, unlike the usual one of a log with small records.
std::string sort_of(const sim::FileCall& call) {
  const bool is_wide = call.kind == sim::FileCall::Kind::kSync && call.size > sim::kPageBytes;
  return crash::pattern_of(call, "/") + (is_wide ? "+" : "");
}

}  // namespace

void CallCounts::note_start() {
  for (auto& [name, sort] : sorts_) sort.in_start = 0;
  calls_ = ranks_ = 0;
}

CallCounts::Counted CallCounts::count(const sim::FileCall& call) {
  Sort& sort = sorts_[sort_of(call)];
  most_in_run_ = std::max(most_in_run_, ++sort.in_run);
  // The n-th call of the most frequent sort has a chance of 1 / 16n.
  const std::uint64_t ppm = 1'000'000 / 16 * most_in_run_ / (sort.in_run * sort.in_run);
  return {.number = ++calls_,
          .rank = std::has_single_bit(++sort.in_start) ? ++ranks_ : 0,
          .rarity_ppm = std::min<std::uint64_t>(ppm, 750'000)};
}

// The first case loses nothing, as a kill does, and the last one all, which leaves the disk of an
// earlier call. Most of the others are holes, so each of three groups has a fixed weight.
sim::CrashCase draw_crash_case(const std::vector<sim::CrashCase>& cases, KeyedRandom& random,
                               const Key& key) {
  if (cases.size() <= 2) return cases.front();
  std::vector<sim::CrashCase> of_names;
  std::vector<sim::CrashCase> cuts;
  std::vector<sim::CrashCase> others;
  for (const sim::CrashCase& one : std::span(cases).subspan(1, cases.size() - 2)) {
    const bool is_cut = std::ranges::any_of(one.files, [](const sim::CrashCase::Bytes& bytes) {
      return bytes.size_max != 0 && bytes.size_max != UINT64_MAX;
    });
    (one.changes_from != UINT64_MAX ? of_names : is_cut ? cuts : others).push_back(one);
  }
  std::vector groups = {&of_names, &others, &others, &others, &cuts, &cuts, &cuts, &cuts};
  std::erase_if(groups, [](const auto* group) { return group->empty(); });
  const auto& group = *groups[random.below(key.of("crash.group"), groups.size())];
  return group[random.below(key.of("crash.case"), group.size())];
}

}  // namespace plumbline::servers
