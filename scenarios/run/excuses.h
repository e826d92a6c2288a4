#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "scenarios/client/umpire.h"
#include "scenarios/run/run_result.h"

namespace plumbline::scenarios {

class SimCluster;

// Decides what the faults of a run excuse, and counts each use. It knows only what the testbed has
// done, and never asks a node.
class Excuses final : public Umpire {
 public:
  explicit Excuses(const SimCluster& cluster) : cluster_(cluster) {}

  // For a workload that judges by the simulator's own facts.
  const SimCluster& cluster() const { return cluster_; }

  bool excuses(Excuse excuse, NodeId node, TrueTime since) override;
  bool excuses_between(Excuse excuse, NodeId node, TrueTime from, TrueTime to);
  void skip(const std::string& check) override { ++skipped_[check]; }
  TrueTime last_round() override;
  bool has_forms_left(std::uint32_t client) override;
  void note_operation(std::uint32_t client, std::uint64_t n) override;
  std::optional<std::uint64_t> next_to_repeat(std::uint32_t client) override;
  // One for each form that no client has sent in the last round. They may then
  // repeat their operations once more.
  std::set<std::uint32_t> choose_clients_to_restart();
  // By how much the last round extends the run, so that it takes no time from the recovery.
  Duration overtime() const { return overtime_; }
  // Whether this time overlaps that from the first fault until the last one has settled.
  bool is_among_faults(TrueTime from, TrueTime to) const;
  // Whether the node, or any node for zero, may act as a full one in this time.
  bool may_lack_space(NodeId node, TrueTime from, TrueTime to) const;
  // A file that a node has failed to list or to remove may stay until its next start.
  bool may_keep_files(NodeId node);

  // A node was started or stopped, or members have changed. That explains failures as a fault does.
  void note_handling(NodeId node = {});
  void note_start(NodeId node);
  TrueTime last_start_of(NodeId node) const { return starts_.at(node); }
  // For an excuse whose terms are not about a fault, such as an Allowance.
  void count(const std::string& excuse) { ++used_[excuse]; }
  void add_to(RunResult& result) const;

 private:
  struct Operations {
    std::map<TrueTime, std::uint64_t> begun;
    std::set<std::uint64_t> repeated;
    std::optional<TrueTime> repeats_since;
  };

  // When the client has sent each form, and each that the last round lacks.
  std::map<std::string_view, std::vector<TrueTime>> forms_of(std::uint32_t client) const;
  std::map<std::string_view, std::vector<TrueTime>> forms_left(std::uint32_t client) const;
  // The forms that no client has sent in the last round, each with one that has before.
  std::map<std::string, std::uint32_t> lacking_forms() const;

  const SimCluster& cluster_;
  std::set<TrueTime> handlings_;
  std::map<NodeId, TrueTime> starts_;
  TrueTime last_round_ = TrueTime::never();
  Duration late_effects_;  // by which the last round begins later
  Duration overtime_;
  std::map<std::uint32_t, Operations> operations_;  // by client
  std::map<std::string, std::uint64_t> used_;
  std::map<std::string, std::uint64_t> skipped_;
};

}  // namespace plumbline::scenarios
