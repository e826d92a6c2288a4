#pragma once

#include <deque>
#include <set>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::replica {

struct Hosting;

// Spreads wake-ups and elections over time. Thousands at once would delay each other beyond their
// time-outs, and then begin again for ever. So only a window of groups may wait for answers. It
// grows while answers come soon, and shrinks otherwise.
class WakeQueue {
 public:
  explicit WakeQueue(Hosting& node) : node_(node) {}

  void add(GroupId group);
  // REQUIRES: the group was added, and has not had its turn.
  void put_first(GroupId group) { to_wake_.push_front(group); }
  // The election timer of the group has run out. False: HostedGroup::on_deadline() is called again
  // when it is the turn of the group.
  bool may_campaign(GroupId group);

 private:
  static constexpr std::size_t kWindowMin = 4;
  static constexpr std::size_t kWindowAtFirst = 32;
  static constexpr std::size_t kWindowMax = 512;

  void set_timer(Duration after);
  void free_window();
  void give_turns();

  Hosting& node_;
  std::deque<GroupId> to_wake_;
  // These come last: most find a leader meanwhile, because another member was chosen to campaign.
  std::deque<GroupId> to_campaign_;
  std::set<GroupId> timed_out_;                          // the same, for look-ups
  std::vector<std::pair<GroupId, Instant>> unanswered_;  // since then
  std::size_t window_ = kWindowAtFirst;
  GroupId turn_;
  bool has_timer_ = false;
};

}  // namespace plumbline::replica
