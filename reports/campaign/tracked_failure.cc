#include "reports/campaign/tracked_failure.h"

#include <algorithm>
#include <array>

namespace plumbline::reports {
namespace {

constexpr std::array<std::string_view, 7> kStandingNames = {
    "new", "back again", "known", "not seen", "not run", "fixed", "fixed before"};
constexpr std::size_t kCommitDigits = 10;
constexpr std::size_t kRatesKept = 60;

Json occasion_json(const Occasion& occasion) {
  return {{"commit", occasion.commit}, {"date", occasion.date}};
}

Occasion occasion_in(const Json& json) { return {text_in(json, "commit"), text_in(json, "date")}; }

}  // namespace

std::string_view name_of(Standing standing) {
  return kStandingNames.at(static_cast<std::size_t>(standing));
}

std::optional<Standing> standing_named(std::string_view name) {
  const auto* const found = std::ranges::find(kStandingNames, name);
  if (found == kStandingNames.end()) return std::nullopt;
  return static_cast<Standing>(found - kStandingNames.begin());
}

std::string Occasion::text() const {
  return commit.substr(0, kCommitDigits) + (commit.empty() || date.empty() ? "" : ", ") + date;
}

void TrackedFailure::observe(const Share& rate, const Occasion& occasion) {
  const bool was_fixed = standing >= Standing::kFixed;
  const bool fails = rate.part > 0 || retest == Retest::Answer::kStillFails;
  if (campaigns_back > 0 || (was_fixed && fails)) ++campaigns_back;
  if (fails && standing == Standing::kNew && rates.empty()) {
    first = occasion;
  } else if (fails) {
    standing = campaigns_back > 0 ? Standing::kBackAgain : Standing::kKnown;
  } else if (was_fixed || retest == Retest::Answer::kFixed) {
    standing = was_fixed ? Standing::kFixedBefore : Standing::kFixed;
    campaigns_back = 0;
  } else {
    standing = rate.whole == 0 ? Standing::kNotRun : Standing::kNotSeen;
  }
  if (fails) last = occasion;
  rates.push_back(rate);
  if (rates.size() > kRatesKept) rates.erase(rates.begin(), rates.end() - kRatesKept);
}

void TrackedFailure::observe_acceptance(const std::string& until) {
  if (campaigns_back <= 1) accepted_before_return = until;
}

std::string TrackedFailure::status() const {
  return std::string(name_of(standing)) +
         (accepted_until.empty() ? "" : ", accepted until " + accepted_until);
}

bool refines(std::string_view identity, const std::string& coarser) {
  return identity.starts_with(coarser + "/with:");
}

Json tracked_json(const std::vector<TrackedFailure>& failures) {
  Json list = Json::array();
  for (const TrackedFailure& failure : failures) {
    Json rates = Json::array();
    for (const Share& rate : failure.rates)
      rates.push_back({{"failed", rate.part}, {"seeds", rate.whole}});
    list.push_back({{"identity", failure.identity},
                    {"signature", failure.signature},
                    {"verdict", look_of(failure.verdict).name},
                    {"sentence", failure.sentence},
                    {"scenarios", failure.scenarios},
                    {"status", name_of(failure.standing)},
                    {"evidence", failure.evidence},
                    {"first", occasion_json(failure.first)},
                    {"last", occasion_json(failure.last)},
                    {"rates", std::move(rates)},
                    {"saved_run", failure.saved_run},
                    {"campaigns_back", failure.campaigns_back},
                    {"accepted_before_return", failure.accepted_before_return},
                    {"inherited", failure.inherited},
                    {"accepted_until", failure.accepted_until}});
  }
  return list;
}

std::vector<TrackedFailure> tracked_in(const Json& list) {
  std::vector<TrackedFailure> failures;
  for (const Json& json : list) {
    const auto verdict = seed_verdict_named(text_in(json, "verdict"));
    const auto standing = standing_named(text_in(json, "status"));
    if (!verdict || !standing || text_in(json, "identity").empty()) continue;
    TrackedFailure failure{.identity = text_in(json, "identity"),
                           .signature = text_in(json, "signature"),
                           .verdict = *verdict,
                           .sentence = text_in(json, "sentence"),
                           .standing = *standing,
                           .first = occasion_in(member(json, "first")),
                           .last = occasion_in(member(json, "last")),
                           .saved_run = text_in(json, "saved_run"),
                           .campaigns_back = count_in(json, "campaigns_back"),
                           .accepted_before_return = text_in(json, "accepted_before_return"),
                           .inherited = text_in(json, "inherited")};
    for (const std::string& name : texts_in(member(json, "scenarios")))
      failure.scenarios.insert(name);
    for (const Json& rate : member(json, "rates"))
      failure.rates.push_back({count_in(rate, "failed"), count_in(rate, "seeds")});
    failures.push_back(std::move(failure));
  }
  return failures;
}

}  // namespace plumbline::reports
