// What operators tell the planner. No admission depends on it: a job of the planner is refused
// after any later job about its keys, and so also after one that steers.

#include <algorithm>

#include "nodes/partition/placement/registry.h"

namespace plumbline::placement {

// When a job is admitted.
void Registry::steer(const mkv::Job& job) {
  const mkv::SteerRequest::Action action = job.action();
  if (action == mkv::SteerRequest::RESUME) state_.set_planner(mkv::ON);
  if (action == mkv::SteerRequest::PAUSE) state_.set_planner(mkv::PAUSED);
  for (const mkv::Replica& named : job.replicas()) {
    const Replicas& present = find(job.start())->replicas();
    const auto is_named = [&](const mkv::Replica& one) { return one.member() == named.member(); };
    // An operator who puts a new replica on a drained node wants to use the node again.
    const bool refills =
        job.pin() == mkv::PLACED && std::none_of(present.begin(), present.end(), is_named);
    if (refills || job.kind() == mkv::Job::STEER) end_drain(named.member());
    if (action == mkv::SteerRequest::DRAIN) state_.add_draining(named.member());
  }
}

bool Registry::is_draining(std::uint32_t member) const {
  return std::count(state_.draining().begin(), state_.draining().end(), member) != 0;
}

void Registry::end_drain(std::uint32_t member) {
  auto& all = *state_.mutable_draining();
  all.erase(std::remove(all.begin(), all.end(), member), all.end());
}

// When a job is done.
void Registry::pin_result(const mkv::Job& job) {
  const bool replaces = job.kind() == mkv::Job::ADD || job.action() == mkv::SteerRequest::UNPIN ||
                        job.action() == mkv::SteerRequest::UNPIN_ALL;
  if (!replaces && job.pin() == mkv::FREE) return;
  for (const mkv::Placement* one : overlapping(range_of(job.shape()))) {
    placements_.at(one->shape().start())
        .set_pin(replaces ? job.pin() : std::max(one->pin(), job.pin()));
  }
}

}  // namespace plumbline::placement
