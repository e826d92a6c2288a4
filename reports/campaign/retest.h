#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "reports/campaign/share.h"

namespace plumbline::reports {

// Whether `passes` runs without a failure show that its rate has fallen since `before`, with 95 %
// confidence (Fisher's exact test). 5 of 20 failures before and 20 passes now are just enough.
bool proves_fix(const Share& before, std::uint64_t passes);

// What became of a saved failure with this build.
struct Retest {
  enum class Ending : std::uint8_t { kPass, kSameFailure, kOtherFailure, kOpen };
  enum class Answer : std::uint8_t { kFixed, kStillFails, kUnproven };

  Share saved;              // the neighbours that failed then; of none if they were not counted
  std::vector<Ending> own;  // of the saved run, and then of the whole run if it has one
  std::vector<Ending> neighbours;
  std::set<std::string> other_failures;  // their identities
  std::string program = {};              // its command and folder; empty if the code is compiled in
  // For a failure at a crash point: how many points were checked again. The neighbours are their
  // cases.
  std::optional<Share> crash_points = {};
  // What this release calls the failure, in the first run that has it. Empty if none has.
  std::string identity = {};

  Share now() const;
  // Only passes speak for a fix: another failure may have ended a run before this one could show.
  Answer answer() const;
  // "failed in 9 of 20 neighbouring runs when it was saved, and in 0 of 20 now"
  std::string describe_counts() const;
  // The counts, and what a reader must know beside them.
  std::string describe() const;
};

}  // namespace plumbline::reports
