#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "scenarios/run/run_result.h"
#include "scenarios/subjects/common/assertions/record.h"

namespace plumbline::sim {
class Simulation;
}

namespace plumbline::assertions {

// What the programs of one run have asserted. A failed assertion does not end the run.
class Tally {
 public:
  explicit Tally(sim::Simulation& simulation) : simulation_(&simulation) {}
  // For a run on real processes, which has no trace.
  Tally() = default;

  // Adds the line to the trace, and returns it parsed. REQUIRES: this is an event of the host.
  Record take(NodeId host, std::string_view line);
  // The same without a simulation.
  void take(const std::string& host, std::string_view line, TrueTime at);
  // Also for what the run itself asserts. `hash` goes to the trace. Returns whether it has held.
  bool count(const std::string& host, const Assertion& assertion, std::uint64_t hash = 0);
  // The host has assertions, as this clause shows. A note then says so if it declares none.
  void expect_catalog(const std::string& host, const std::string& sign);

  // In the order of their first records.
  const std::vector<scenarios::AssertionResult>& results() const { return results_; }
  // Names the malformed lines and the missing catalogs. If such a line was meant as an assertion,
  // the run is no pass.
  void add_doubts(scenarios::RunResult& result) const;
  // For the end of an error: each malformed line, with a line end before it.
  std::string lines() const;

 private:
  // Returns false for a declaration, and if the run has too many assertions.
  bool add(const std::string& host, const Assertion& assertion, TrueTime at, std::uint64_t event);
  void note_other_record(const std::string& host, const Record& record, std::string_view line);
  void note_failure(const std::string& host, const Assertion& assertion, std::size_t place,
                    TrueTime at, std::uint64_t event);
  void note_doubt(const std::string& text, bool may_hide_failure);

  sim::Simulation* simulation_ = nullptr;
  std::vector<scenarios::AssertionResult> results_;
  std::map<std::pair<std::string, std::string>, std::size_t> places_;  // by id and kind
  std::map<std::size_t, std::set<std::string>> reasons_;    // of the failures at each place
  std::map<std::string, std::string> signs_of_assertions_;  // by host
  std::set<std::string> hosts_with_catalog_;
  std::vector<std::string> doubts_;
  std::string hidden_failure_;  // the first doubt that may hide one
};

}  // namespace plumbline::assertions
