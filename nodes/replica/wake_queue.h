#pragma once

#include <deque>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::replica {

struct Hosting;

// Spreads wake-ups over time. Thousands of elections at once would delay each other beyond their
// time-outs, so a further group is woken only when an earlier one has found a leader.
class WakeQueue {
 public:
  explicit WakeQueue(Hosting& node) : node_(node) {}

  void add(GroupId group);

 private:
  void wake_some();

  Hosting& node_;
  std::deque<GroupId> waiting_;
  std::vector<std::pair<GroupId, Instant>> electing_;  // each counts until then at most
  bool has_timer_ = false;
};

}  // namespace plumbline::replica
