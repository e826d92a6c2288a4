// The search for an order of versions: against the reference on small histories that need choices,
// and on long histories whose verdict is known.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "checker/txn/annealing.h"
#include "checker/txn/choices.h"
#include "checker/txn/execution.h"
#include "checker/txn/txn.h"
#include "tests/checker/support/blind_txns.h"
#include "tests/checker/support/cases.h"
#include "tests/checker/txn/entangled_pairs.h"
#include "tests/checker/txn/level_twin.h"
#include "tests/checker/txn/notation.h"

namespace plumbline::checker {
namespace {

struct Events {
  Events(const History& history, txn::Rules rules)
      : compiled(history),
        versions(txn::find_versions(compiled, findings)),
        graph(compiled, versions, rules) {}

  txn::Findings findings;
  txn::Compiled compiled;
  txn::Versions versions;
  txn::EventGraph graph;
};

TEST(TxnOrderSearch, ChoicesAgreeWithTheReferenceAtEachLevel) {
  const int count = scaled(150);
  int by_cases = 0;
  int valid = 0;
  for (int seed = 0; seed < count; ++seed) {
    Dice dice(seed);
    const History history = entangled_pairs(dice);
    const LevelTwin twin(history);
    for (const std::string_view level : checked_txn_levels()) {
      const Report report = check_transactions(history, {.level = std::string(level)})[0];
      const bool searched = level != "consistent-view" && level != "parallel-snapshot-isolation";
      if (!searched && report.verdict == Verdict::kUnknown) continue;
      ASSERT_EQ(report.verdict, twin.allows(level) ? Verdict::kValid : Verdict::kInvalid)
          << level << "\n"
          << shown(history);
      for (const std::string& other : report.ruled_out) ASSERT_FALSE(twin.allows(other)) << other;
      if (level != "serializable") continue;
      by_cases += report.sentence.find("in whichever order") != std::string::npos ? 1 : 0;
      valid += report.verdict == Verdict::kValid ? 1 : 0;
    }
  }
  EXPECT_GT(by_cases, count / 10);
  EXPECT_GT(valid, count / 10);
}

TEST(TxnOrderSearch, ProofListsACycleForEachCase) {
  const History history = txns({"wx1 wa1", "wx2 wb1", "wy1 wc1", "wy2 wd1", "rx=1 rc=1 rd=1",
                                "rx=2 rc=1 rd=1", "ry=1 ra=1 rb=1", "ry=2 ra=1 rb=1", "wz1"});
  const Report report = check_transactions(history, {.level = "serializable"})[0];
  EXPECT_EQ(report.topic, "G-nonadjacent");
  EXPECT_EQ(report.witness, (std::vector<std::uint64_t>{0, 1, 2, 3, 4, 5, 6, 7}));
  for (const std::string x : {"x had 1 before 2", "x had 2 before 1"}) {
    for (const std::string y : {"y had 1 before 2", "y had 2 before 1"}) {
      const auto is_case = [&](const std::string& line) {
        return line.find(x) != std::string::npos && line.find(y) != std::string::npos;
      };
      EXPECT_EQ(std::ranges::count_if(report.argument, is_case), 1) << x << ", " << y;
    }
  }
}

TEST(TxnOrderSearch, ChoicesAloneFindAnExecution) {
  for (int seed = 0; seed < 100; ++seed) {
    Dice dice(seed);
    const BlindShape shape{.transactions = 30,
                           .steps = 4,
                           .keys = 6,
                           .listing = Listing::kShuffled,
                           .snapshot_age = seed % 2 * 3};
    const History history = blind_txns(shape, dice);
    Events events(history, {.snapshots = shape.snapshot_age > 0});
    txn::Effort effort{UINT64_MAX};
    txn::Schedule schedule(events.graph, events.graph.sorted(), effort);
    ASSERT_TRUE(txn::choose_orders(events.graph, schedule, effort).empty()) << seed;
    ASSERT_TRUE(txn::is_execution(events.graph, schedule.order())) << seed;
  }
}

TEST(TxnOrderSearch, AnnealingKeepsTheEdgesAndRemovesMostMisses) {
  Dice dice(1);
  const History history = blind_txns(
      {.transactions = 200, .keys = 400, .read_percent = 10, .listing = Listing::kShuffled}, dice);
  for (const bool snapshots : {false, true}) {
    Events events(history, {.snapshots = snapshots});
    txn::Effort effort{UINT64_MAX};
    const txn::Schedule before(events.graph, events.graph.sorted(), effort);
    const txn::Schedule after(events.graph, anneal(events.graph, before.order(), 256, effort),
                              effort);
    EXPECT_LT(2 * after.count_misses(), before.count_misses());
    const std::vector<std::uint32_t> at = txn::positions_in(after.order());
    for (const std::uint32_t event : after.order()) {
      for (const auto& edge : events.graph.out(event)) ASSERT_LT(at[event], at[edge.to]);
    }
  }
}

TEST(TxnOrderSearch, OrderThatBreaksARuleIsNoExecution) {
  const History history = txns({"c1 0-1 wx1", "c1 1-2 wx2", "c2 5-6 rx=1"});
  const auto holds = [&](txn::Rules rules, const std::vector<std::uint32_t>& order) {
    return txn::is_execution(Events(history, rules).graph, order);
  };
  EXPECT_FALSE(holds({}, {0, 1, 2}));
  EXPECT_TRUE(holds({}, {1, 0, 2}));
  EXPECT_FALSE(holds({.sessions = true}, {1, 0, 2}));
  EXPECT_TRUE(holds({.realtime = true}, {1, 0, 3, 2}));
  EXPECT_FALSE(holds({.realtime = true}, {0, 3, 2, 1}));
  EXPECT_TRUE(holds({.snapshots = true}, {0, 1, 2, 4, 3, 5}));
  EXPECT_FALSE(holds({.snapshots = true}, {0, 2, 1, 4, 3, 5}));
}

void expect_decided(const BlindShape& shape, const std::string& level) {
  Dice dice(1);
  History history = blind_txns(shape, dice);
  EXPECT_EQ(check_transactions(history, {.level = level})[0].verdict, Verdict::kValid);
  if (shape.unmixed) return;
  ASSERT_TRUE(plant_missed_write(history));
  const Report report = check_transactions(history, {.level = level})[0];
  EXPECT_EQ(report.verdict, Verdict::kInvalid);
  EXPECT_LE(report.witness.size(), 8U);
}

TEST(TxnOrderSearch, EachShapeIsDecidedInEachListing) {
  for (BlindShape shape : std::vector<BlindShape>{{.keys = 10},
                                                  {.keys = 200, .read_percent = 20},
                                                  {.keys = 50, .read_percent = 80},
                                                  {.keys = 100, .unmixed = true},
                                                  {.keys = 100, .snapshot_age = 5}}) {
    SCOPED_TRACE(shape.keys);
    const std::string level = shape.snapshot_age > 0 ? "snapshot-isolation" : "serializable";
    shape.transactions = 200;
    shape.listing = Listing::kByClient;
    expect_decided(shape, "strong-session-" + level);
    shape.listing = Listing::kShuffled;
    expect_decided(shape, level);
  }
}

TEST(TxnOrderSearch, TenThousandTransactionsWithoutTimesAreDecided) {
  expect_decided({.listing = Listing::kByClient}, "serializable");
}

}  // namespace
}  // namespace plumbline::checker
