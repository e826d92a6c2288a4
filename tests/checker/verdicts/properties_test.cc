// What must hold of the verdict on any history, tried on random ones of each model.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "checker/check.h"
#include "checker/explain/sub_history.h"
#include "tests/checker/support/cases.h"
#include "tests/checker/support/random_cases.h"

namespace plumbline::checker {
namespace {

// As `plumbline check` reads the words.
CheckOptions options_of_words(const std::vector<std::string>& words) {
  std::map<std::string, std::string> given;
  for (std::size_t i = 0; i + 1 < words.size(); i += 2) given[words[i]] = words[i + 1];
  return {.model = given["--model"],
          .level = given["--level"],
          .params = Params::parse(given["--params"]).value(),
          .workload = given["--workload"]};
}

struct ProofTally {
  int invalid = 0;
  int witnesses = 0;
  int proofs = 0;
  int leading_proofs = 0;
  std::size_t findings_max = 0;
};

void expect_checked_witnesses(const RandomCase& one, const CheckResult& result, ProofTally& tally) {
  const Report& leading = *result.finding();
  EXPECT_FALSE(leading.witness.empty());
  ++tally.invalid;
  tally.leading_proofs += leading.is_proof ? 1 : 0;
  tally.findings_max = std::max(tally.findings_max, result.reports.size());
  for (const Report& report : result.reports) {
    if (report.verdict != Verdict::kInvalid || report.witness.empty()) continue;
    ++tally.witnesses;
    tally.proofs += report.is_proof ? 1 : 0;
    CheckOptions options = one.options;
    if (options.workload.empty()) options.model = result.model;
    EXPECT_EQ(check_history(sub_history(one.history, report.witness).history, options).verdict,
              Verdict::kInvalid)
        << report.sentence;
  }
}

TEST(Properties, EachWitnessIsInvalidByItselfAndTheCommandRepeatsTheCheck) {
  for (const auto& [name, make] : case_makers()) {
    ProofTally tally;
    for (int seed = 0; seed < scaled(cases(30)); ++seed) {
      Dice dice(seed);
      const RandomCase one = make(dice, true);
      const CheckResult result = check_history(one.history, one.options);
      SCOPED_TRACE(name + ", seed " + std::to_string(seed));
      const CheckOptions again = options_of_words(result.options);
      EXPECT_TRUE(check_params(one.history, again));
      EXPECT_TRUE(check_history(one.history, again) == result);
      if (result.verdict != Verdict::kInvalid) continue;
      expect_checked_witnesses(one, result, tally);
    }
    std::printf(
        "%-30s %4d invalid, %4d led by a proof; %5d proofs of %5d witnesses; up to %zu reports\n",
        name.c_str(), tally.invalid, tally.leading_proofs, tally.proofs, tally.witnesses,
        tally.findings_max);
    EXPECT_TRUE(kFewCases || tally.invalid > 0) << name;
    // Most findings about an MVCC store rest on a replay of all its changes.
    EXPECT_TRUE(tally.proofs == tally.witnesses || name == "store") << name;
  }
}

TEST(Properties, NoCheckRefusesWhatItsLevelAllows) {
  for (const auto& [name, make] : case_makers()) {
    for (int seed = 0; seed < scaled(cases(100)); ++seed) {
      Dice dice(seed);
      const RandomCase one = make(dice, false);
      const CheckResult result = check_history(one.history, one.options);
      ASSERT_NE(result.verdict, Verdict::kInvalid)
          << name << ", seed " << seed << ": " << testing::PrintToString(result.options) << "\n"
          << render_text(result, one.history);
    }
  }
}

}  // namespace
}  // namespace plumbline::checker
