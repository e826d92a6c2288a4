#include "scenarios/run/identity.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "nodes/fiber/sync.h"
#include "reports/run/run_page.h"
#include "reports/run/standstill.h"
#include "reports/story/story.h"
#include "scenarios/campaign/seed_job.h"
#include "scenarios/explain/shrink.h"
#include "scenarios/run/temporary_folder.h"

namespace plumbline::scenarios {
namespace {

using ::testing::Contains;
using ::testing::HasSubstr;
using ::testing::Not;

RunFile run_of(const System& system, std::vector<Fault> faults = {}) {
  RunFile file;
  file.scenario = {.name = "trial",
                   .system = system.name,
                   .duration_ms = 6'000,
                   .quiet_ms = 3'000,
                   .faults = std::move(faults)};
  return file;
}

reports::RunFiles files_of(const System& system, const RunFile& file) {
  const Systems systems("test", {system});
  const TemporaryFolder folder;
  EXPECT_TRUE(record_run(complete_recording(systems, file, *folder.path())));
  return reports::load_run_files(*folder.path()).value();
}

// Never finds a leader, and says so once in a second.
class Candidate : public Node {
 public:
  explicit Candidate(const NodeContext& context) : starts(context.world.incarnation.value) {
    context.world.transport.set_receiver([](NodeId /*from*/, BytesView /*payload*/) {});
    context.world.tasks.spawn("ask", [&world = context.world](Yield& yield) {
      for (std::uint64_t term = 1;; ++term) {
        world.tasks.sleep_until(yield, world.clock.now() + milliseconds(300));
        world.transport.send(NodeId(world.self.value % 3 + 1), {"vote", term}, "?");
      }
    });
  }

  std::uint64_t starts;
};

System candidates(std::function<Recovery(const View&)> recovered) {
  return {
      .name = "votes",
      .make_node = [](const NodeContext& context) { return std::make_unique<Candidate>(context); },
      .recovered = std::move(recovered),
      .status = [](const Node&) { return "candidate"; }};
}

TEST(Identity, ValuesDoNotCount) {
  EXPECT_EQ(gist_of("c1 and c3 hold the lock"), "hold-the-lock");
  EXPECT_EQ(gist_of("c1 and c2 and c3 hold the lock"), "hold-the-lock");
  EXPECT_EQ(gist_of(R"(n2 shows "a \" b" (of alice) at 1.5 s, too; n3 does not)"), "shows-at-too");
  EXPECT_NE(gist_of("n1 lacks an entry"), gist_of("n1 lacks its vote"));
}

TEST(Identity, AnAssertionKeepsItWhenItsLineMoves) {
  EXPECT_EQ(kind_of_death("crash", "assertion failed: a < b at nodes/log/log.cc:82"),
            "crash/assertion-failed:-a-<-b-at-log.cc");
  EXPECT_EQ(kind_of_death("crash", "assertion failed: a < b at log.cc:9"),
            "crash/assertion-failed:-a-<-b-at-log.cc");
  EXPECT_EQ(kind_of_death("crash", "SIGSEGV in answer"), "crash/SIGSEGV-in-answer");
}

TEST(Identity, WithoutAReasonTheRolesTellLivenessFailuresApart) {
  const System system = candidates([](const View&) { return false; });
  EXPECT_EQ(files_of(system, run_of(system)).identity, "votes/liveness/not-recovered/no-leader");
}

TEST(Identity, ShrinkingStaysWithTheReason) {
  const System system = candidates([](const View& view) -> Recovery {
    const bool has_restarted = static_cast<const Candidate*>(view.nodes[0])->starts > 1;
    return has_restarted ? "n1 has forgotten its vote" : "the logs differ";
  });
  const Fault kill{.id = 1, .at = seconds(1), .duration = seconds(1), .nodes = {1}};
  const Systems systems("test", {system});
  RunFile run = run_of(system, {kill});
  run.scenario.workloads.clear();
  const ShrinkEnd end = Shrinker(systems, run, {}).shrink([](auto, const auto&) {});
  EXPECT_EQ(end.smallest.identity, "votes/liveness/has-forgotten-its-vote");
  EXPECT_EQ(end.after.faults, 1U);
}

TEST(LivenessPage, BeginsWithOneLineTheNodesAndWhatRepeats) {
  const System system = candidates([](const View&) { return Recovery("the logs differ"); });
  const reports::RunFiles run = files_of(system, run_of(system));
  EXPECT_EQ(run.sentence, "not recovered 3 s after the last fault: the logs differ");
  const std::string page = reports::run_page(run);
  for (const char* part : {"the logs differ</h1>", "Progress ended at", "The nodes at the verdict"})
    EXPECT_THAT(page, HasSubstr(part));
  const std::vector<reports::Repetition> repeated = reports::find_repetitions(run.trace, 0);
  ASSERT_EQ(repeated.size(), 3U);
  EXPECT_EQ(repeated[0].first, "sends vote(1, 0) to n2");
  EXPECT_GE(repeated[0].times, 19U);
}

// Node 1 sends two messages at once. Node 2 queues them, and syncs before each answer.
class Worker : public Node {
 public:
  explicit Worker(const NodeContext& context) : world_(context.world) {
    world_.transport.set_receiver([this](NodeId /*from*/, BytesView kind) {
      if (world_.self == NodeId(2)) inbox_.push(std::string(kind));
    });
    world_.tasks.spawn("work", [this](Yield& yield) {
      if (world_.self == NodeId(1)) ask(yield);
      while (const std::optional<std::string> kind = inbox_.pop(yield)) {
        if (*kind == "snapshot") answer("snapshot-ok");
        (void)world_.disk.sync_directory(yield, "");
        if (*kind == "append") answer("append-ok");
      }
    });
  }

  int answers = 0;

 private:
  void ask(Yield& yield) {
    world_.tasks.sleep_until(yield, world_.clock.now() + milliseconds(10));
    world_.transport.send(NodeId(2), {"append"}, "append");
    world_.tasks.sleep_until(yield, world_.clock.now() + milliseconds(1));
    world_.transport.send(NodeId(2), {"snapshot"}, "snapshot");
  }
  void answer(const char* kind) {
    world_.transport.send(NodeId(1), {kind}, kind);
    ++answers;
  }

  World& world_;
  fiber::Channel<std::string> inbox_;
};

TEST(Story, CausesFollowItemsThroughAChannel) {
  const auto answers_once = [](const View& view) -> std::optional<std::string> {
    const auto* const worker = static_cast<const Worker*>(view.nodes[1]);
    if (worker == nullptr || worker->answers < 2) return std::nullopt;
    return "n2 has answered twice";
  };
  const System system{
      .name = "queue",
      .make_node = [](const NodeContext& context) { return std::make_unique<Worker>(context); },
      .invariants = {{"one answer", answers_once}}};
  RunFile run = run_of(system);
  run.scenario.network = {.latency_us = 200, .slow_ppm = 0};
  run.scenario.disk.sync_us = 5'000;
  std::vector<std::string> lines;
  for (const auto& step : reports::story_of(files_of(system, run), {})) lines.push_back(step.text);
  EXPECT_THAT(lines, Contains(AllOf(HasSubstr("receives snapshot"), HasSubstr("snapshot-ok"))));
  EXPECT_THAT(lines, Not(Contains(AllOf(HasSubstr("receives append"), HasSubstr("snapshot-ok")))));
}

}  // namespace
}  // namespace plumbline::scenarios
