#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "reports/campaign/retest.h"
#include "reports/campaign/seed_verdict.h"
#include "reports/campaign/share.h"
#include "reports/json_fields.h"

namespace plumbline::reports {

// What a campaign has found out about a failure, beside earlier campaigns. Reports have this order.
enum class Standing : std::uint8_t {
  kNew,
  kBackAgain,    // It was fixed, and has not been fixed again.
  kKnown,        // A seed or its retest has failed, as before.
  kNotSeen,      // Its scenarios ran without it, but no retest proves a fix.
  kNotRun,       // None of its scenarios ran.
  kFixed,        // The retest of this campaign proves it.
  kFixedBefore,  // Reports leave it out.
};
std::string_view name_of(Standing standing);
std::optional<Standing> standing_named(std::string_view name);

// When a campaign ran, and on what. Either may be empty.
struct Occasion {
  std::string commit;
  std::string date;  // "2026-12-31"

  // "3f9c01a7be, 2026-12-31"
  std::string text() const;
};

// All failures with one identity, over all campaigns of a ledger or a chain of baselines.
struct TrackedFailure {
  std::string identity;
  std::string signature;
  SeedVerdict verdict = SeedVerdict::kViolation;
  std::string sentence;
  std::set<std::string> scenarios = {};  // In which it has occurred.
  Standing standing = Standing::kNew;
  std::string evidence = {};  // For the standing: "3 of 200 seeds", or the counts of a retest.
  Occasion first = {};        // Of the campaigns in which it failed.
  Occasion last = {};
  // The seeds with this failure among those of its scenarios, in each campaign since the first.
  std::vector<Share> rates = {};
  std::string saved_run = {};       // The text of a run file, for retests. It may be empty.
  std::string accepted_until = {};  // Empty unless it is accepted today.
  std::optional<Retest::Answer> retest = {};  // In this campaign.
  // Campaigns since it came back, with the one in which it did. 0 unless it is back.
  std::uint64_t campaigns_back = 0;
  std::string accepted_before_return = {};  // The last day in its line at that time.
  // Those that an earlier release gave to its seeds of this campaign, and this one gives to none.
  std::set<std::string> former_identities = {};
  // The coarser identity whose history and acceptance it has inherited. It may be empty.
  std::string inherited = {};
  bool inherits_now = false;  // so a ledger still has that history under the coarser identity

  // Derives the standing from that of the campaign before, the seeds of this one, and `retest`.
  void observe(const Share& rate, const Occasion& occasion);
  // To be called after observe(), if that campaign had a line that accepts the failure.
  void observe_acceptance(const std::string& until);

  bool fails_now() const { return standing <= Standing::kKnown; }
  // "known, accepted until 2027-01-31"
  std::string status() const;
};

// Whether `identity` is `coarser` with a detail, which no release up to 0.6.0 had.
bool refines(std::string_view identity, const std::string& coarser);

Json tracked_json(const std::vector<TrackedFailure>& failures);
// Leaves out what is no such failure.
std::vector<TrackedFailure> tracked_in(const Json& list);

}  // namespace plumbline::reports
