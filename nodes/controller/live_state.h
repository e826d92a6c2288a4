#pragma once

#include <memory>
#include <vector>

#include "nodes/controller/hot_keys.h"
#include "nodes/controller/namespaces/follower.h"
#include "nodes/fiber/sync.h"

namespace plumbline::controller {

// What the event loop knows of this member's state. It outlives each state machine.
class LiveState final : public namespaces::Follower {
 public:
  void begin(const namespaces::Summary& summary) override;
  void follow(const namespaces::Changes& changes) override;
  // Passes both calls on. REQUIRES: the follower lives as long as the node.
  void add(namespaces::Follower& follower) { followers_.push_back(&follower); }

  const namespaces::Summary& summary() const { return summary_; }
  // Of the last commit that has deleted a key since this member has started.
  Revision last_delete() const { return last_delete_; }
  // Suspends until the summary has reached a revision that a reader has seen in the tables.
  void wait_for(Yield& yield, Revision revision);

  HotKeys reads;
  HotKeys writes;

 private:
  void advance(const namespaces::Summary& summary);

  namespaces::Summary summary_;
  Revision last_delete_;
  std::vector<namespaces::Follower*> followers_;
  std::shared_ptr<fiber::Event> advanced_;  // set once; null while no reader waits
};

}  // namespace plumbline::controller
