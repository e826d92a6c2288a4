#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "reports/campaign/acceptances.h"
#include "reports/campaign/tracking.h"

namespace plumbline::reports {
namespace {

using Statuses = std::map<std::string, std::string>;

constexpr const char* kHang = "command/crash/hang/node";
constexpr const char* kFirst = "command/crash/hang/node/with:a";
constexpr const char* kSecond = "command/crash/hang/node/with:b";
constexpr const char* kAccepted = ", accepted until 2999-01-01";

// The memory begins with an entry of 0.6.0, which a line accepts.
class Heirs : public ::testing::Test {
 protected:
  Statuses play(const std::vector<std::string>& identities, const Retest& retest,
                const std::string& former = kHang) {
    std::string lines;
    for (int seed = 0; const std::string& identity : identities) {
      lines += dumped({{"type", "seed"},
                       {"scenario", "run"},
                       {"seed", ++seed},
                       {"verdict", "crash"},
                       {"identity", identity},
                       {"former_identity", former}}) +
               "\n";
    }
    SuiteSummary night = summarize(lines);
    track_failures(
        memory, [&](const TrackedFailure&) { return checker::Result<Retest>(retest); }, night);
    accept_failures({{kHang, "2999-01-01"}}, "2027-01-01", night);
    memory = tracked_in(tracked_json(night.tracked));
    Statuses statuses;
    for (const TrackedFailure& one : night.tracked) statuses[one.identity] = one.status();
    return statuses;
  }

  static Retest failing_as(const std::string& identity) {
    return {.own = {Retest::Ending::kSameFailure}, .identity = identity};
  }

  std::vector<TrackedFailure> memory = {
      {.identity = kHang, .scenarios = {"run"}, .standing = Standing::kKnown, .rates = {{1, 1}}}};
};

TEST_F(Heirs, SavedRunChoosesAmongSeveral) {
  const Statuses expected = {{kFirst, "new"}, {kSecond, std::string("known") + kAccepted}};
  EXPECT_EQ(play({kFirst, kSecond}, failing_as(kSecond)), expected);
  EXPECT_EQ(play({kFirst}, {}).at(kFirst), "known");
}

TEST_F(Heirs, NewFailureThatComesFirstInheritsNothing) {
  const Statuses expected = {{kFirst, std::string("known") + kAccepted}, {kSecond, "new"}};
  EXPECT_EQ(play({kSecond}, failing_as(kFirst)), expected);
}

TEST_F(Heirs, OnlyFailureInheritsIfTheSavedRunTellsNothing) {
  EXPECT_EQ(play({kFirst}, {}), (Statuses{{kFirst, std::string("known") + kAccepted}}));
}

TEST_F(Heirs, IdentityThatIsStillInUsePassesOnlyByItsSavedRun) {
  EXPECT_EQ(play({kFirst}, {}, /*former=*/"").at(kFirst), "new");
}

TEST_F(Heirs, EntryIsNotFixedWhileAFailureOfItsKindOccurs) {
  const Retest passing{.saved = {20, 20},
                       .own = {Retest::Ending::kPass},
                       .neighbours = std::vector(20, Retest::Ending::kPass)};
  const Statuses expected = {{kHang, std::string("not seen") + kAccepted}, {kFirst, "new"}};
  EXPECT_EQ(play({kFirst}, passing), expected);
}

}  // namespace
}  // namespace plumbline::reports
