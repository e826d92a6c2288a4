#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/partition/planner/observer.h"
#include "nodes/partition/router.h"

namespace plumbline::partition {

// While this node leads the registry: asks the nodes for reports, and begins the planner's steps.
// The driver carries them out like those of an operator.
class PlannerLoop {
 public:
  PlannerLoop(Context& context, Router& router) : context_(context), router_(router) {}

  void run(Yield& yield);
  // For a call of the kind PLAN, also while the planner is off.
  mkv::Reply answer(Yield& yield, Instant deadline);
  // Of the rows of that node, by the last plan. None: the planner is off.
  std::optional<std::uint64_t> bytes_on(NodeId node) const;

 private:
  bool may_plan() const;
  bool is_on() const { return context_.registry().state().planner() == mkv::ON; }
  void observe(Yield& yield);
  // Returns whether more steps may follow soon.
  bool begin_steps(Yield& yield);

  Context& context_;
  Router& router_;
  std::optional<planner::Observer> observer_;
  std::vector<mkv::PlanResponse::Load> loads_;
  Signal observed_;
  LogIndex surveyed_members_;  // the configuration of the last round
  Instant watched_until_;      // an operator looks at the plan
};

}  // namespace plumbline::partition
