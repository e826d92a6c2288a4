// Breaks each method, route, frame and task of the five stores in turn, and counts how many of
// these sabotages the suites notice. See tests/finding-bugs.md.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <regex>
#include <sstream>
#include <tuple>
#include <utility>

#include "nodes/base/hash.h"
#include "scenarios/campaign/fork_pool.h"
#include "scenarios/campaign/processors.h"
#include "tests/scenarios/stores/etcd/named_runs.h"
#include "tests/scenarios/stores/etcd/request_tap.h"

namespace plumbline::scenarios {
namespace {

constexpr std::size_t kSweptSeeds = 20;
constexpr std::uint64_t kFirstSweptRound = 100;

struct Trial {
  std::string name;
  Sabotage sabotage;
  std::vector<std::string> users;  // runs that have used the part; see choose_varied()
  bool needs_fault = false;
};

std::vector<JobEnd> run_forked(const std::vector<ForkPool::Job>& jobs) {
  return ForkPool({.jobs = usable_processors(), .wall_seconds_max = 20}).run_all(jobs);
}

// The sabotage is active all the time, or only during faults.
std::pair<RunResult, RequestParts> run_with(RunRequest request, Sabotage sabotage,
                                            bool needs_fault) {
  const SimCluster* cluster = nullptr;
  request.before_start = [&](SimRun& one) { cluster = &one.cluster(); };
  sabotage.is_active = [&] {
    return !needs_fault ||
           (cluster != nullptr && std::ranges::count(cluster->fault_periods(), TrueTime::never(),
                                                     &FaultPeriod::ended) != 0);
  };
  RunResult result;
  RequestParts parts = tap_requests(
      [&] {
        SimRun one(request);
        one.run();
        result = one.judge();
      },
      sabotage);
  return {std::move(result), std::move(parts)};
}

// Lines such as "+mvcc task quota" for what the run uses, and with "-" for what it only serves.
// Lines with "=" name its probes and faults, and those with "!" what it uses during a fault.
std::string survey_run(const std::string& run) {
  const RunRequest request = request_named(run);
  auto [result, parts] = run_with(request, {}, /*needs_fault=*/true);
  parts.sent.merge(parts.tasks_and_frames);
  Names lines;
  for (const auto& [probe, count] : result.probes) {
    if (count > 0) lines.insert("=" + probe);
  }
  for (const auto& [kind, tally] : result.faults) {
    if (tally.struck > 0) lines.insert("=" + std::string(name_of(kind)));
  }
  for (const std::string& part : parts.served)
    lines.insert("-" + request.scenario.system + " " + part);
  for (const std::string& part : parts.sent)
    lines.insert("+" + request.scenario.system + " " + part);
  for (const std::string& part : parts.met_while_active)
    lines.insert("!" + request.scenario.system + " " + part);
  return as_text(lines);
}

// Each run adds the most parts, probes and faults to those before it, so that a narrow scenario
// with a rare condition gets its turn. When no run adds any, the count begins anew.
std::vector<std::string> choose_varied(std::vector<std::string> runs,
                                       const std::map<std::string, Names>& traits) {
  std::vector<std::string> chosen;
  Names seen;
  const auto count_new = [&](const std::string& run) {
    return std::ranges::count_if(traits.at(run),
                                 [&](const std::string& one) { return !seen.contains(one); });
  };
  while (!runs.empty() && chosen.size() < kSweptSeeds) {
    if (std::ranges::none_of(runs, count_new)) seen.clear();
    const auto best = std::ranges::max_element(runs, {}, count_new);
    seen.insert(traits.at(*best).begin(), traits.at(*best).end());
    chosen.push_back(*best);
    runs.erase(best);
  }
  return chosen;
}

// Many runs use some parts that only one scenario depends on. Returns a run of it for each.
std::map<std::string, std::string> read_homes() {
  std::map<std::string, std::string> homes;
  for (const std::string& line : lines_in(std::ifstream("homes.txt"))) {
    const std::size_t colon = line.find(": ");
    homes[line.substr(0, colon)] = line.substr(colon + 2);
  }
  return homes;
}

std::vector<Trial> list_trials(bool needs_fault) {
  Names runs = runs_of_round(scenario_files(), 0);
  runs.merge(lines_in(std::ifstream("senders.txt")));
  std::vector<ForkPool::Job> jobs;
  for (const std::string& run : runs) jobs.emplace_back([run] { return survey_run(run); });
  // Fields are no parts of their own. The routes of etcd's gateway share one handler.
  const std::regex is_part(R"(\w+ ((method|task|frame) .*|route \w+ (?!/v3/\w)(\(.*|\S+)))");
  std::map<std::string, std::vector<std::string>> users;
  std::map<std::string, std::vector<std::string>> users_in_faults;
  std::map<std::string, Names> traits;
  auto run = runs.begin();
  for (const JobEnd& end : run_forked(jobs)) {
    for (const std::string& line : lines_in(std::istringstream(end.answer))) {
      if (line.front() != '=' && !std::regex_match(line.substr(1), is_part)) continue;
      if (line.front() == '!') {
        users_in_faults[line.substr(1)].push_back(*run);
        continue;
      }
      if (line.front() != '-') traits[*run].insert(line);
      if (line.front() == '=') continue;
      std::vector<std::string>& own = users[line.substr(1)];
      if (line.front() == '+') own.push_back(*run);
    }
    ++run;
  }
  const std::regex only_reads(
      "route "
      "(GET|OPTIONS)|Get|List|/Range|Status|Hash|Watch|Observe|/"
      "Leader|TimeToLive|Leases|Scan|Locate|Binlog|/Plan|/grpc[.]");
  const std::map<std::string, std::string> homes = read_homes();
  std::vector<Trial> trials;
  for (auto& [name, its_users] : users) {
    if (needs_fault && users_in_faults.contains(name)) its_users = users_in_faults.at(name);
    its_users =
        homes.contains(name) ? std::vector{homes.at(name)} : choose_varied(its_users, traits);
    const std::string part = name.substr(name.find(' ') + 1);
    if (!part.starts_with("task "))
      trials.push_back({name + " refuses", {part, true}, its_users, needs_fault});
    if (!std::regex_search(part, only_reads))
      trials.push_back({name + " does nothing", {part}, its_users});
  }
  return trials;
}

// A part with few users then gets new seeds of their scenarios.
std::string run_for(const Trial& trial, std::size_t seed) {
  const std::size_t count = trial.users.size();
  const std::string& user = trial.users[seed % count];
  return seed < count ? user : *runs_of_round({user}, kFirstSweptRound + seed).begin();
}

std::string verdict_with(const std::string& run, const Trial& trial) {
  return name_of(run_with(request_named(run), trial.sabotage, trial.needs_fault).first.verdict);
}

// One of the store's own refusals. A frame is refused as one for another store.
void give_untrue_reason(Trial& trial) {
  using enum http2::GrpcCode;
  const std::map<std::string, std::vector<std::tuple<int, http2::GrpcStatus, Why>>> of_stores{
      {"map",
       {{503, {kUnavailable, "the disk is full"}, why::kDiskFull},
        {503, {kUnavailable, "this member reaches no leader; ask another one"}, why::kNoLeader}}},
      {"mvcc",
       {{429, {kResourceExhausted, "etcdserver: mvcc: database space exceeded"}, why::kDiskFull},
        {500, {kDataLoss, "etcdserver: corrupt cluster"}, why::kCorruptAlarm},
        {503, {kUnavailable, "etcdserver: no leader"}, why::kNoLeader}}},
      {"controller",
       {{507, {kResourceExhausted, "the disk of the server is full"}, why::kDiskFull},
        {503, {kUnavailable, "the leader has changed; repeat the request"}, why::kNoLeader}}},
      {"partition",
       {{503,
         {kResourceExhausted, "the leader's disk is full; free space there"},
         why::kDiskFull}}},
      {"ring",
       {{507, {kResourceExhausted, "the disks of the key's nodes are full"}, why::kDiskFull},
        {503, {kUnavailable, "this node does not know the ring yet"}, why::kNoRing}}}};
  const auto& own = of_stores.at(trial.name.substr(0, trial.name.find(' ')));
  std::tie(trial.sabotage.status, trial.sabotage.reason, trial.sabotage.why) =
      own[hash_name(trial.name.c_str()) % own.size()];
}

bool has_failed(const JobEnd& end) { return end.answer != "pass" && end.answer != "indeterminate"; }

// Returns those that this seed has not noticed. `passes` remembers the runs without a sabotage.
std::vector<Trial> try_seed(const std::vector<Trial>& trials, std::size_t seed,
                            std::map<std::string, bool>& passes) {
  std::vector<ForkPool::Job> jobs;
  jobs.reserve(trials.size());
  for (const Trial& one : trials) {
    jobs.emplace_back([&one, seed] {
      return one.users.empty() ? "pass" : verdict_with(run_for(one, seed), one);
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

void expect_only_known_gaps(std::vector<Trial> trials, const char* file) {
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
    if (std::getenv("PLUMBLINE_REWRITE") != nullptr) std::ofstream(file) << as_text(unnoticed);
  }
  for (const std::string& known : lines_in(std::ifstream(file))) unnoticed.erase(known);
  EXPECT_EQ(as_text(unnoticed), "") << "to list these in " << file << ", set PLUMBLINE_REWRITE=1";
}

TEST(Sweep, SuitesNoticeEachSabotageExceptTheKnownGaps) {
  expect_only_known_gaps(list_trials(/*needs_fault=*/false), "unnoticed.txt");
}

TEST(Sweep, SuitesNoticeUntrueReasonsDuringFaultsExceptTheKnownGaps) {
  std::vector<Trial> trials = list_trials(/*needs_fault=*/true);
  std::erase_if(trials, [](const Trial& one) { return !one.sabotage.refuses; });
  for (Trial& one : trials) give_untrue_reason(one);
  expect_only_known_gaps(trials, "unnoticed_reasons.txt");
}

}  // namespace
}  // namespace plumbline::scenarios
