#include "scenarios/campaign/similar_disks.h"

#include <algorithm>

#include "scenarios/run/identity.h"

namespace plumbline::scenarios {

SimilarDisks::Turn SimilarDisks::begin(std::uint64_t number, const CrashSeed& disk) {
  constexpr std::size_t kAheadMax = 64;
  Kind& kind = kinds_[disk.kind];
  const auto has_one_that_counts = [&](const std::set<std::size_t>& indexes) {
    return !indexes.empty() && *indexes.begin() < kind.begun - std::min(kind.begun / 2, kAheadMax);
  };
  if (has_one_that_counts(kind.wrong_for_loss) || has_one_that_counts(kind.wrong[disk.group]))
    return Turn::kPutOff;
  if (has_one_that_counts(kind.open)) return Turn::kWait;
  kind.open.insert(kind.begun);
  open_[number] = {disk, kind.begun++};
  return Turn::kNow;
}

void SimilarDisks::end(std::uint64_t number, const std::string& identity) {
  const auto ended = open_.extract(number);
  if (ended.empty()) return;
  const auto& [disk, index] = ended.mapped();
  Kind& kind = kinds_.at(disk.kind);
  kind.open.erase(index);
  if (identity.empty()) return;
  kind.wrong[disk.group].insert(index);
  if (!disk.cause.empty() && without_detail(identity).ends_with("/" + disk.cause))
    kind.wrong_for_loss.insert(index);
}

}  // namespace plumbline::scenarios
