#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/partition/control_jobs.h"

namespace plumbline::partition {

// An operator's requests that empty a node, or show and steer the planner.
class ControlSteering {
 public:
  using Answer = Service::Answer;

  ControlSteering(Context& context, Router& router, ControlJobs& jobs)
      : context_(context), router_(router), jobs_(jobs) {}

  Answer drain(Yield& yield, mkv::DrainRequest& request, Instant deadline);
  Answer plan(Yield& yield, mkv::PlanRequest& request, Instant deadline);
  Answer steer(Yield& yield, mkv::SteerRequest& request, Instant deadline);

 private:
  std::optional<Answer> keep_planner_away(Yield& yield, std::uint32_t node, Instant deadline);
  std::optional<Answer> refuse_without_planner(Yield& yield, Instant deadline) const;
  std::vector<const mkv::Placement*> groups_of(std::uint32_t node) const;

  Context& context_;
  Router& router_;
  ControlJobs& jobs_;
};

}  // namespace plumbline::partition
