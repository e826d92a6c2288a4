#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>
#include "nodes/base/hash.h"
#include "nodes/partition/planner/observer.h"
#include "tests/nodes/partition/paper_store.h"

namespace plumbline::planner {
namespace {

using Sketches = std::vector<PaperStore::Sketch>;
using Lines = std::vector<std::string>;

// Without transfers of leadership.
Lines jobs_of(const PaperStore& store) {
  Lines lines;
  for (const Step& step : store.plan().steps) {
    if (step.job) lines.push_back(std::to_string(step.shape.id()) + ": " + explain(step).action());
  }
  return lines;
}

mkv::Job steering(mkv::SteerRequest::Action action, std::uint32_t node = 0) {
  mkv::Job job;
  job.set_kind(mkv::Job::STEER);
  job.set_action(action);
  if (node != 0) *job.add_replicas() = PaperStore::on(node);
  return job;
}

TEST(Planner, RebuildsAfterTheSetTimeAndFirstWhereCopiesAreFewest) {
  PaperStore store(6, {{{1, 2, 3, 4, 5}, kMib, mkv::PLACED}, {{1, 2, 3}, kMib, mkv::PLACED}});
  store.node(3).health = Health::kSilent;
  EXPECT_EQ(jobs_of(store), Lines());
  store.node(3).health = Health::kDead;
  EXPECT_EQ(jobs_of(store),
            (Lines{"2: move from node 3 to node 6", "1: move from node 3 to node 6"}));
}

TEST(Planner, DropsNoReplicaThatItCannotReplace) {
  PaperStore store(4, {{{1, 2, 3}}});
  store.run(steering(mkv::SteerRequest::DRAIN, 3));
  store.node(4).free_bytes = store.survey.limits.reserve_bytes() + kMib;
  EXPECT_EQ(jobs_of(store), Lines());
  EXPECT_TRUE(store.plan().obstacles.contains(Obstacle::kNoNode));
  store.node(4).free_bytes *= 2;
  EXPECT_EQ(jobs_of(store), Lines{"1: move from node 3 to node 4"});
  store.run(steering(mkv::SteerRequest::CANCEL_DRAIN, 3));
  EXPECT_EQ(jobs_of(store), Lines());
}

TEST(Planner, LeavesAloneWhatOperatorsHavePinnedAndWhatCannotMove) {
  PaperStore store(5, {{{1, 2, 3}, kMib, mkv::CUT},
                       {{1, 2, 3}, kMib, mkv::CUT},
                       {{1, 2}, kMib, mkv::PLACED},
                       {{1}, 900 * kMib, mkv::FREE, mkv::DISK},
                       {{1, 2, 3}, 900 * kMib, mkv::CUT, mkv::TWO_PHASE}});
  EXPECT_EQ(jobs_of(store), Lines());
  EXPECT_EQ(store.plan().obstacles.at(Obstacle::kIndivisible).size(), 2);
  store.run(steering(mkv::SteerRequest::UNPIN_ALL));
  EXPECT_EQ(jobs_of(store).at(0), "3: add a replica on node 4");
  EXPECT_EQ(jobs_of(store).at(1), "1: merge with the next partition");
}

TEST(Planner, ItsSplitKeepsChosenNodesButFreesTheNewRange) {
  PaperStore store(3, {{{1, 2, 3}, 60 * kMib, mkv::CUT}, {{1, 2, 3}, 60 * kMib, mkv::PLACED}});
  for (const Step& step : store.plan().steps) store.take(step);
  std::vector<mkv::Pin> pins;
  for (const auto& [start, one] : store.registry.placements()) pins.push_back(one.pin());
  EXPECT_EQ(pins, (std::vector{mkv::CUT, mkv::FREE, mkv::PLACED, mkv::PLACED}));
}

TEST(Planner, SplitsNothingIfTheRegistryHasLostAGroup) {
  PaperStore store(3, {{{1, 2, 3}, 100 * kMib}});
  store.survey.last_group = store.registry.state().last_group() + 1;
  EXPECT_EQ(jobs_of(store), Lines());
  EXPECT_TRUE(store.plan().obstacles.contains(Obstacle::kUnlistedGroup));
}

TEST(Planner, ItsJobIsRefusedAfterAPauseOrAnotherChange) {
  PaperStore store(3, {{{1}}, {{1}}, {{1}}});
  const Plan plan = store.plan();
  EXPECT_EQ(store.run(*plan.steps.at(0).job), mkv::Ending::DONE);
  EXPECT_EQ(store.run(*plan.steps.at(0).job), mkv::Ending::BUSY);
  EXPECT_EQ(store.run(*plan.steps.at(1).job), mkv::Ending::DONE);
  store.run(steering(mkv::SteerRequest::PAUSE));
  EXPECT_EQ(store.run(*plan.steps.at(2).job), mkv::Ending::BUSY);
}

TEST(Planner, OpenJobsCountForItsLimits) {
  PaperStore moves(4, Sketches(100, {{1, 2, 3}}));
  PaperStore splits(3, Sketches(100, {{1, 2, 3}, 100 * kMib}));
  EXPECT_EQ(jobs_of(moves).size(), kCopiesMax);
  EXPECT_EQ(jobs_of(splits).size(), kOpenJobsMax);
  for (PaperStore* const store : {&moves, &splits}) {
    for (const Step& step : store->plan().steps) {
      if (step.job) store->registry.begin(*step.job);
    }
    EXPECT_EQ(jobs_of(*store), Lines());
  }
}

// Rounds of a second.
struct Observed {
  std::vector<Step> round(std::uint32_t silent_node = 0) {
    now = now + seconds(1);
    std::vector<mkv::Replica> members;
    std::vector<mkv::Reply> replies;
    for (const NodeReport& node : store.survey.nodes) {
      members.push_back(PaperStore::on(node.node));
      mkv::Reply& reply = replies.emplace_back();
      reply.set_fate(node.node == silent_node ? mkv::Reply::UNKNOWN : mkv::Reply::DONE);
      reply.set_member(node.member);
      reply.set_free_bytes(UINT64_MAX);
    }
    for (const GroupReport& group : store.survey.groups) {
      mkv::Led& led = *replies[group.leader - 1].add_led();
      led.set_group(group.group);
      led.set_is_measured(true);
      led.set_bytes(*group.bytes);
    }
    observer.take(now, store.registry, members, replies);
    std::vector<Step> moves = make_plan(store.registry, observer.survey(now)).steps;
    std::erase_if(moves, [](const Step& one) { return !one.job; });
    for (const Step& step : moves) {
      observer.note_begun(now, step);
      store.take(step);
    }
    return moves;
  }

  std::size_t count_moves(int rounds, std::uint32_t silent_node = 0) {
    std::size_t moves = 0;
    for (int i = 0; i < rounds; ++i) moves += round(silent_node).size();
    return moves;
  }

  PaperStore store;
  Observer observer{{.move_bytes_per_second = 8 * kMib}, 3};
  Instant now = {};
};

TEST(Planner, KeepsToItsRate) {
  Observed observed{{4, Sketches(100, {{1, 2, 3}})}};
  EXPECT_EQ(observed.count_moves(100), 100 * 8 / 32);
}

TEST(Planner, WaitsForASilentNodeAndMovesNothingBackAtOnce) {
  Observed observed{{4, {{{1, 2, 3}}, {{1, 2, 3}}, {{1, 2, 4}, 32 * kMib, mkv::PLACED}}}};
  EXPECT_EQ(observed.count_moves(300, 3), 0);
  EXPECT_EQ(observed.count_moves(10, 3), 2);
  EXPECT_EQ(observed.count_moves(280), 0);
  EXPECT_GT(observed.count_moves(40), 0);
}

PaperStore draw_store(std::uint64_t seed) {
  const auto below = [&](std::uint32_t bound) {
    return static_cast<std::uint32_t>((seed = combine(seed, bound)) % bound);
  };
  const std::uint32_t nodes = 5 + below(8);
  const std::uint32_t used = 3 + below(nodes - 2);
  Sketches sketches(1 + below(60));
  for (PaperStore::Sketch& sketch : sketches) {
    std::set<std::uint32_t> chosen;
    while (chosen.size() < 3) chosen.insert(1 + below(used));
    // Node 1 may be dead, so it does not lead.
    sketch = {{chosen.rbegin(), chosen.rend()}, below(below(2) == 0 ? 10 : 200) * kMib};
  }
  PaperStore store(nodes, sketches);
  if (const std::uint32_t zones = below(6); zones != 0) {
    for (NodeReport& node : store.survey.nodes) node.zone = std::to_string(below(zones));
  }
  if (below(2) == 0) store.node(1).health = Health::kDead;
  if (below(2) == 0) store.run(steering(mkv::SteerRequest::DRAIN, 2));
  return store;
}

std::size_t count_live(PaperStore& store, const Bytes& key) {
  const auto& replicas = store.registry.find(key)->replicas();
  return std::count_if(replicas.begin(), replicas.end(), [&](const mkv::Replica& one) {
    return store.node(one.node()).health == Health::kUp;
  });
}

void expect_whole_and_even(PaperStore& store) {
  const auto zone_of = [&](std::uint32_t node) {
    return store.node(node).zone.empty() ? std::to_string(node) : store.node(node).zone;
  };
  std::set<std::string> zones;
  const Plan plan = store.plan();
  for (const auto& one : plan.loads) {
    if (one.state() != "up" || one.is_draining()) {
      EXPECT_EQ(one.replicas(), 0);
      continue;
    }
    zones.insert(zone_of(one.node()));
    for (const auto& other : plan.loads) {
      if (other.zone() != one.zone()) continue;
      EXPECT_LE(other.bytes(), one.bytes() * 12 / 10 + store.survey.limits.partition_bytes_max);
    }
  }
  for (const auto& [start, one] : store.registry.placements()) {
    std::set<std::string> own;
    for (const mkv::Replica& replica : one.replicas()) own.insert(zone_of(replica.node()));
    EXPECT_EQ(own.size(), std::min<std::size_t>(zones.size(), 3));
    EXPECT_EQ(count_live(store, start), 3);
    EXPECT_LE(*store.report(one.shape()).bytes, store.survey.limits.partition_bytes_max);
  }
}

// No time passes, so a group that has moved does not settle. Returns whether there was a step.
bool run_until_rest(PaperStore& store, std::set<Bytes>& cuts) {
  std::set<std::pair<std::uint32_t, std::uint32_t>> left;  // group and node
  int rounds = 0;
  for (Plan plan = store.plan(); !plan.steps.empty() && ++rounds < 500; plan = store.plan()) {
    for (const Step& step : plan.steps) {
      const mkv::Shape& shape = step.shape;
      const std::size_t live = count_live(store, shape.start());
      store.take(step);
      EXPECT_GE(count_live(store, shape.start()), live);
      if (step.reason == Reason::kSplit) cuts.insert(step.job->keys(0));
      EXPECT_FALSE(step.reason == Reason::kMerge && cuts.contains(shape.end()));
      if (!step.job || step.to == 0) continue;
      store.report(shape).is_settled = false;
      left.emplace(shape.group(), step.from);
      EXPECT_FALSE(left.contains({shape.group(), step.to})) << explain(step).reason();
    }
  }
  EXPECT_LT(rounds, 500);
  return rounds > 0;
}

TEST(Planner, AnyStoreComesToRestWithoutHarm) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    PaperStore store = draw_store(seed);
    std::set<Bytes> cuts;
    for (int settlings = 0; run_until_rest(store, cuts); ++settlings) {
      ASSERT_LT(settlings, 10);
      for (GroupReport& group : store.survey.groups) group.is_settled = true;
    }
    expect_whole_and_even(store);
  }
}

}  // namespace
}  // namespace plumbline::planner
