#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "scenarios/run/sim_cluster.h"

namespace plumbline::scenarios {

// The check `memory-equals-disk`, which follows the last operation of a run. The nodes save their
// states and restart together. Each MemoryPart that returns with its former version must have its
// former content.
class ReloadCheck {
 public:
  explicit ReloadCheck(SimCluster& cluster) : cluster_(cluster) {}

  // Ends the clients too. Nodes that are `outside`, or whose disks were damaged, keep running.
  void begin(const std::set<NodeId>& outside);
  void before_restart(std::function<void()> call) { before_restart_ = std::move(call); }
  bool has_begun() const { return has_begun_; }
  bool is_done() const { return has_begun_ && (pending_.empty() || violation_); }
  const std::optional<Violation>& violation() const { return violation_; }

 private:
  struct Pending {
    MemoryPart before;
    std::optional<TrueTime> differs_since = {};
  };

  void save(TrueTime until);
  void wait_for_removals(TrueTime until, std::uint64_t changes_before);
  void restart();
  void compare(TrueTime restarted);
  void give_up();
  // True if the part needs no further look.
  bool compare(NodeId node, Pending& part, const MemoryPart& loaded);

  SimCluster& cluster_;
  std::function<void()> before_restart_ = [] {};
  bool has_begun_ = false;
  bool restarts_all_ = true;
  std::set<NodeId> in_service_;
  std::map<NodeId, std::map<std::string, Pending>> pending_;
  std::optional<Violation> violation_;
};

// The first line in which two texts differ: "it had ..., and has loaded ...".
std::string describe_difference(const std::string& before, const std::string& loaded);

}  // namespace plumbline::scenarios
