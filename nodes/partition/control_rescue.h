#pragma once

#include <cstddef>

#include "nodes/partition/control_jobs.h"

namespace plumbline::partition {

// An operator's requests about a partition that has lost its majority.
class ControlRescue {
 public:
  using Answer = Service::Answer;

  ControlRescue(Context& context, Router& router, ControlJobs& jobs)
      : context_(context), router_(router), jobs_(jobs) {}

  Answer promote(Yield& yield, mkv::PromoteRequest& request, Instant deadline);
  Answer reset(Yield& yield, mkv::ResetRequest& request, Instant deadline);

 private:
  Answer renew_binlog(Yield& yield, const mkv::Shape& shape, Answer rescued, Instant deadline);
  bool give_up_disks(Yield& yield, const mkv::Shape& shape, Instant deadline);
  void choose_running(Yield& yield, mkv::Job& job, std::size_t wanted);

  Context& context_;
  Router& router_;
  ControlJobs& jobs_;
};

}  // namespace plumbline::partition
