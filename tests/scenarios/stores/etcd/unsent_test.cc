// Compares what the five stores serve with what their workloads send.
// tests/finding-bugs.md describes the two files of this test, and how to rewrite them.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <iterator>
#include <sstream>

#include "scenarios/campaign/fork_pool.h"
#include "scenarios/campaign/processors.h"
#include "tests/scenarios/stores/etcd/named_runs.h"
#include "tests/scenarios/stores/etcd/request_tap.h"

namespace plumbline::scenarios {
namespace {

constexpr const char* kGapsFile = "unsent.txt";
constexpr const char* kRunsFile = "senders.txt";
constexpr std::uint64_t kFurtherSeeds = 8;

// The facts of a run are like "served mvcc method /a.B/C", and
// the same with "sent".
using FactsByRun = std::map<std::string, Names>;

Names without(const Names& all, const Names& some) {
  Names rest;
  std::ranges::set_difference(all, some, std::inserter(rest, rest.end()));
  return rest;
}

Names facts_of(const std::string& run) {
  const RunRequest request = request_named(run);
  const RequestParts parts = tap_requests([&] { SimRun(request).run(); });
  // The other Raft stores take the map's frames only for administration, with the same code.
  const auto with_store = [&](const std::string& name) {
    return (name.starts_with("field plumbline.wire.") ? "map" : request.scenario.system) + " " +
           name;
  };
  Names facts;
  for (const std::string& name : parts.served) facts.insert("served " + with_store(name));
  for (const std::string& name : parts.sent) facts.insert("sent " + with_store(name));
  return facts;
}

FactsByRun simulate(const Names& runs) {
  std::vector<ForkPool::Job> jobs;
  for (const std::string& run : runs) jobs.emplace_back([run] { return as_text(facts_of(run)); });
  FactsByRun facts;
  auto run = runs.begin();
  for (const JobEnd& end : ForkPool({.jobs = usable_processors()}).run_all(jobs)) {
    EXPECT_EQ(end.how, JobEnd::How::kFinished) << *run << ": " << end.errors;
    facts[*run++] = lines_in(std::istringstream(end.answer));
  }
  return facts;
}

Names names_after(const std::string& prefix, const FactsByRun& facts) {
  Names names;
  for (const auto& [run, own] : facts) {
    for (const std::string& fact : own) {
      if (fact.starts_with(prefix)) names.insert(fact.substr(prefix.size()));
    }
  }
  return names;
}

Names gaps_in(const FactsByRun& facts) {
  return without(names_after("served ", facts), names_after("sent ", facts));
}

// Greedily chooses few runs that have all facts.
Names covering_runs(FactsByRun facts) {
  for (Names runs;;) {
    const auto [run, covered] =
        *std::ranges::max_element(facts, {}, [](const auto& one) { return one.second.size(); });
    if (covered.empty()) return runs;
    runs.insert(run);
    for (auto& other : facts) other.second = without(other.second, covered);
  }
}

void rewrite_files() {
  const Names files = scenario_files();
  FactsByRun facts = simulate(runs_of_round(files, 0));
  Names varied = covering_runs(facts);
  for (const std::string& file : files) {
    if (file.starts_with("everything/")) varied.insert(file);
  }
  for (std::uint64_t round = 1; round <= kFurtherSeeds; ++round)
    facts.merge(simulate(runs_of_round(varied, round)));
  std::ofstream(kGapsFile) << as_text(gaps_in(facts));
  std::ofstream(kRunsFile) << as_text(covering_runs(facts));
}

TEST(Unsent, WorkloadsSendAllThatStoresServeExceptTheKnownGaps) {
  if (std::getenv("PLUMBLINE_REWRITE") != nullptr) rewrite_files();
  const Names known = lines_in(std::ifstream(kGapsFile));
  const Names runs = lines_in(std::ifstream(kRunsFile));
  FactsByRun facts = simulate(runs);
  // After an unrelated change, a rare request may need another seed.
  for (std::uint64_t round = 1; round <= kFurtherSeeds; ++round) {
    const Names missing = without(gaps_in(facts), known);
    if (missing.empty()) break;
    std::cerr << "trying further seeds for:\n" << as_text(missing);
    Names serving = runs;
    std::erase_if(serving, [&](const std::string& run) {
      return std::ranges::none_of(
          missing, [&](const std::string& name) { return facts[run].contains("served " + name); });
    });
    facts.merge(simulate(runs_of_round(serving, round)));
  }
  SCOPED_TRACE("to rewrite unsent.txt, run this test with PLUMBLINE_REWRITE=1");
  EXPECT_EQ(as_text(without(gaps_in(facts), known)), "") << "no workload sends these";
  EXPECT_EQ(as_text(without(known, gaps_in(facts))), "") << "these are no gaps any more";
  // A tap that sees nothing would find no gap.
  for (const std::string kind : {"map field", "mvcc method", "mvcc field", "ring route",
                                 "partition field", "controller route PUT /v1/kv/*/** body."}) {
    EXPECT_FALSE(names_after("sent " + kind, facts).empty()) << kind;
  }
}

}  // namespace
}  // namespace plumbline::scenarios
