#include "reports/campaign/retest.h"

#include <fmt/format.h>

#include <algorithm>

namespace plumbline::reports {
namespace {

using Ending = Retest::Ending;

std::uint64_t count_endings(const std::vector<Ending>& endings, Ending wanted) {
  return static_cast<std::uint64_t>(std::ranges::count(endings, wanted));
}

}  // namespace

// If the rate were unchanged, this would be the chance that all failures are among the runs before.
bool proves_fix(const Share& before, std::uint64_t passes) {
  double chance = 1;
  for (std::uint64_t i = 0; i < std::min(before.part, before.whole); ++i)
    chance *=
        static_cast<double>(before.whole - i) / static_cast<double>(before.whole + passes - i);
  return chance < 0.05;
}

Share Retest::now() const {
  return {count_endings(neighbours, Ending::kSameFailure), neighbours.size()};
}

Retest::Answer Retest::answer() const {
  if (now().part + count_endings(own, Ending::kSameFailure) > 0) return Answer::kStillFails;
  if (crash_points) {
    const bool is_complete =
        crash_points->part == crash_points->whole && count_endings(neighbours, Ending::kOpen) == 0;
    return is_complete ? Answer::kFixed : Answer::kUnproven;
  }
  return proves_fix(saved, count_endings(neighbours, Ending::kPass)) ? Answer::kFixed
                                                                     : Answer::kUnproven;
}

std::string Retest::describe_counts() const {
  if (crash_points) {
    return fmt::format("fails on {} of {} disks now, at {} of {} crash points", now().part,
                       now().whole, crash_points->part, crash_points->whole);
  }
  if (saved.whole == 0) {
    return fmt::format(
        "fails in {} of {} neighbouring runs now; none was counted when it was saved", now().part,
        now().whole);
  }
  return fmt::format("failed in {} of {} neighbouring runs when it was saved, and in {} of {} now",
                     saved.part, saved.whole, now().part, now().whole);
}

std::string Retest::describe() const {
  std::string text = describe_counts();
  if (now().part == 0 && answer() == Answer::kStillFails) text += "; the run itself still fails";
  if (const std::uint64_t others = count_endings(neighbours, Ending::kOtherFailure); others > 0)
    text += fmt::format("; {} more failed in another way", others);
  if (const std::uint64_t open = count_endings(neighbours, Ending::kOpen); open > 0)
    text += fmt::format("; {} had no verdict", open);
  return answer() == Answer::kUnproven ? text + "; these counts prove nothing" : text;
}

}  // namespace plumbline::reports
