#pragma once

#include "nodes/partition/planner/planner.h"

namespace plumbline::planner {

// Turns the answers of the nodes into surveys. A new leader begins with a new observer, whose
// times all start at its first round. So an election delays steps, and never hastens one.
class Observer {
 public:
  Observer(const Limits& limits, std::size_t replicas) : limits_(limits), replicas_(replicas) {}

  // One round: all members, and the answer of each to the call REPORT.
  void take(Instant now, const placement::Registry& registry,
            const std::vector<mkv::Replica>& members, const std::vector<mkv::Reply>& replies);
  void note_begun(Instant now, const Step& step);
  Survey survey(Instant now) const;

 private:
  struct WatchedNode {
    NodeReport report = {};
    std::optional<Instant> silent_since = {};
    Instant paid_at = {};  // from then on, its moves so far are within the rate
  };
  struct WatchedGroup {
    GroupReport report = {};
    std::uint64_t term = 0;
    std::uint64_t position = 0;
    Instant written_at = {};
    Instant moved_at = {};
    Instant next_transfer = {};
  };

  void take_group(Instant now, std::uint32_t node, const mkv::Led& led);

  Limits limits_;
  std::size_t replicas_;
  std::uint32_t last_group_ = 0;
  std::map<std::uint32_t, WatchedNode> nodes_;
  std::map<std::uint32_t, WatchedGroup> groups_;
};

}  // namespace plumbline::planner
