// Breaks each method, route, frame and task of the five stores in turn, and counts how many of
// these sabotages the suites notice. See docs/internals/finding-bugs.md.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <regex>
#include <sstream>

#include "scenarios/explore/fork_pool.h"
#include "scenarios/explore/processors.h"
#include "tests/scenarios/etcd/named_runs.h"
#include "tests/scenarios/etcd/request_tap.h"

namespace plumbline::scenarios {
namespace {

constexpr std::size_t kSweptSeeds = 20;
constexpr std::uint64_t kFirstSweptRound = 100;

struct Trial {
  std::string name;
  Sabotage sabotage;
  std::vector<std::string> users;  // runs that have used the part; those with most parts first
};

std::vector<JobEnd> run_forked(const std::vector<ForkPool::Job>& jobs) {
  return ForkPool({.jobs = usable_processors(), .wall_seconds_max = 20}).run_all(jobs);
}

// Lines such as "+mvcc task quota" for what the run uses, and with "-" for what it only serves.
std::string survey_run(const std::string& run) {
  const RunRequest request = request_named(run);
  RequestParts parts = tap_requests([&] { SimRun(request).run(); });
  parts.sent.merge(parts.tasks_and_frames);
  Names lines;
  for (const std::string& part : parts.served)
    lines.insert("-" + request.scenario.system + " " + part);
  for (const std::string& part : parts.sent)
    lines.insert("+" + request.scenario.system + " " + part);
  return as_text(lines);
}

std::vector<Trial> list_trials() {
  Names runs = runs_of_round(scenario_files(), 0);
  runs.merge(lines_in(std::ifstream("senders.txt")));
  std::vector<ForkPool::Job> jobs;
  for (const std::string& run : runs) jobs.emplace_back([run] { return survey_run(run); });
  std::map<std::string, std::vector<std::string>> users;
  std::map<std::string, int> breadth;
  auto run = runs.begin();
  for (const JobEnd& end : run_forked(jobs)) {
    for (const std::string& line : lines_in(std::istringstream(end.answer))) {
      std::vector<std::string>& own = users[line.substr(1)];
      if (line.front() != '+') continue;
      own.push_back(*run);
      ++breadth[*run];
    }
    ++run;
  }
  // Fields are no parts of their own. The routes of etcd's gateway share one handler.
  const std::regex is_part(R"(\w+ ((method|task|frame) .*|route \w+ (?!/v3/\w)(\(.*|\S+)))");
  const std::regex only_reads(
      "route "
      "(GET|OPTIONS)|Get|List|/Range|Status|Hash|Watch|Observe|/"
      "Leader|TimeToLive|Leases|Scan|Locate|Binlog|/Plan|/grpc[.]");
  std::vector<Trial> trials;
  for (auto& [name, its_users] : users) {
    if (!std::regex_match(name, is_part)) continue;
    std::ranges::stable_sort(its_users, {}, [&](const std::string& one) { return -breadth[one]; });
    const std::string part = name.substr(name.find(' ') + 1);
    if (!part.starts_with("task ")) trials.push_back({name + " refuses", {part, true}, its_users});
    if (!std::regex_search(part, only_reads))
      trials.push_back({name + " does nothing", {part}, its_users});
  }
  return trials;
}

// Half of the seeds go to the first users, and half are spread over the others. A part with few
// users then gets new seeds of them.
std::string run_for(const Trial& trial, std::size_t seed) {
  const std::size_t count = trial.users.size();
  constexpr std::size_t kHalf = kSweptSeeds / 2;
  if (count > kSweptSeeds)
    return trial.users[seed % 2 == 0 ? seed / 2 : kHalf + seed / 2 * (count - kHalf) / kHalf];
  const std::string& user = trial.users[seed % count];
  return seed < count ? user : *runs_of_round({user}, kFirstSweptRound + seed).begin();
}

std::string verdict_with(const std::string& run, const Sabotage& sabotage) {
  const RunRequest request = request_named(run);
  RunVerdict verdict{};
  tap_requests(
      [&] {
        SimRun one(request);
        one.run();
        verdict = one.judge().verdict;
      },
      sabotage);
  return name_of(verdict);
}

bool has_failed(const JobEnd& end) { return end.answer != "pass" && end.answer != "indeterminate"; }

// Returns those that this seed has not noticed. `passes` remembers the runs without a sabotage.
std::vector<Trial> try_seed(const std::vector<Trial>& trials, std::size_t seed,
                            std::map<std::string, bool>& passes) {
  std::vector<ForkPool::Job> jobs;
  jobs.reserve(trials.size());
  for (const Trial& one : trials) {
    jobs.emplace_back([&one, seed] {
      return one.users.empty() ? "pass" : verdict_with(run_for(one, seed), one.sabotage);
    });
  }
  const auto passes_unbroken = [&](const std::string& run) {
    if (!passes.contains(run))
      passes[run] = !has_failed(run_forked({[&] { return verdict_with(run, {}); }}).front());
    return passes[run];
  };
  const std::vector<JobEnd> ends = run_forked(jobs);
  std::vector<Trial> left;
  for (std::size_t i = 0; i < trials.size(); ++i) {
    if (!has_failed(ends[i]) || !passes_unbroken(run_for(trials[i], seed)))
      left.push_back(trials[i]);
  }
  return left;
}

TEST(Sweep, SuitesNoticeEachSabotageExceptTheKnownGaps) {
  std::vector<Trial> trials = list_trials();
  const std::size_t count = trials.size();
  ASSERT_GT(count, 200U);
  std::map<std::string, bool> passes;
  Names unnoticed;
  for (std::size_t seed = 0; seed < kSweptSeeds; ++seed) {
    trials = try_seed(trials, seed, passes);
    std::cout << count - trials.size() << " of " << count << " noticed within " << seed + 1
              << " seeds" << std::endl;
    unnoticed.clear();
    for (const Trial& one : trials) unnoticed.insert(one.name);
    if (std::getenv("PLUMBLINE_REWRITE") != nullptr)
      std::ofstream("unnoticed.txt") << as_text(unnoticed);
  }
  for (const std::string& known : lines_in(std::ifstream("unnoticed.txt"))) unnoticed.erase(known);
  EXPECT_EQ(as_text(unnoticed), "") << "to list these in unnoticed.txt, set PLUMBLINE_REWRITE=1";
}

}  // namespace
}  // namespace plumbline::scenarios
