#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "scenarios/run/sim_cluster.h"
#include "scenarios/subjects/common/assertions/tally.h"
#include "scenarios/subjects/common/failures/inspectable.h"
#include "scenarios/subjects/common/failures/remarks.h"
#include "scenarios/subjects/maelstrom/arrivals.h"
#include "scenarios/subjects/maelstrom/failure.h"
#include "scenarios/subjects/maelstrom/refused_write.h"
#include "scenarios/subjects/maelstrom/router.h"

namespace plumbline::programs {

class ProgramNode;
struct Step;

// The simulated cluster of a program. Its clients find it in Recorder::reference().
class ProgramCluster final : public scenarios::SimCluster, public Inspectable {
 public:
  ProgramCluster(const scenarios::System& system, const scenarios::Scenario& scenario,
                 sim::Options options);

  Router& router() { return router_; }
  Arrivals& arrivals() { return arrivals_; }
  // Of one key of kafka: the answered sends, and the polls with records.
  checker::History& history_of_log(const std::string& key) { return logs_[key]; }
  RefusedWrite& refused_write() { return refused_write_; }
  std::uint64_t futures_begun() const { return futures_begun_; }
  void count_probe(const std::string& name) { ++probes_[name]; }
  void note_use_of_disk() { has_used_disk_ = true; }
  // Keeps what the step has read from the machine, its records and its log. Returns the node's own
  // lines.
  std::string note_step(NodeId node, const Step& step);
  // Whether some node is still busy with its first init or topology, for which it has 10 s.
  bool is_starting() const;
  // Why the ending cannot go on at the moment; empty if it can.
  void set_refusal(std::string sentence) { refusal_ = std::move(sentence); }
  // Ends the run after this event of `witness`. Only the first failure counts.
  void fail(World& witness, const Failure& failure);

  bool can(scenarios::FaultKind kind) const override;
  std::optional<NodeId> leader() const override;
  std::string describe(NodeId node) const override;
  std::string status_of(NodeId node) const override { return describe(node); }
  std::uint64_t signature() const override;
  bool has_recovered(const std::set<NodeId>& outside) const override;
  std::vector<scenarios::Stall> stalls(const std::set<NodeId>& outside) const override;
  void after_event(NodeId node) override;
  void note_future() override { ++futures_begun_; }
  void add_to(scenarios::RunResult& result) const override;
  checker::CheckResult check_history(const checker::CheckOptions& options) const override;
  void revise_faults(scenarios::RunResult& result) const override;
  void revise_verdict(scenarios::RunResult& result) const override;
  std::vector<scenarios::AssertionResult> asserted() const override { return tally_.results(); }
  std::map<std::string, std::string> further_files() const override;
  void write_cores(NodeId node) override;

 private:
  std::unique_ptr<Node> make_node(World& world) override;
  // nullptr if the node is down.
  const ProgramNode* program_at(NodeId node) const;

  Router router_{*this};
  Arrivals arrivals_{*this};
  std::map<std::string, checker::History> logs_;
  bool is_interrupted_ = false;
  bool has_used_disk_ = false;
  std::uint64_t futures_begun_ = 0;
  std::map<std::string, std::uint64_t> probes_;
  std::set<std::string> input_paths_;
  std::map<NodeId, std::uint64_t> log_hashes_;
  std::map<NodeId, std::string> outputs_;
  Remarks remarks_;
  assertions::Tally tally_{simulation()};
  std::string refusal_;
  std::optional<Failure> failure_;
  RefusedWrite refused_write_;
};

}  // namespace plumbline::programs
