#include "nodes/replica/wake_queue.h"

#include <algorithm>

#include "nodes/replica/hosting.h"

namespace plumbline::replica {
namespace {

constexpr Duration kTurnsEvery = milliseconds(2);
constexpr std::size_t kTurnsAtOnce = 128;

bool awaits_answers(const HostedGroup* group) {
  if (group == nullptr) return false;
  const raft::Leader* const leader = group->core()->leading();
  if (leader == nullptr)
    return group->awaits_leader() && group->core()->role() != raft::Role::kFollower;
  const auto has_answered = [](const raft::Progress& peer) {
    return peer.acked_round > peer.checked_round;
  };
  return !leader->peers.empty() &&
         std::none_of(leader->peers.begin(), leader->peers.end(), has_answered);
}

}  // namespace

void WakeQueue::add(GroupId group) {
  to_wake_.push_back(group);
  set_timer({});
}

bool WakeQueue::may_campaign(GroupId group) {
  if (group == turn_) return true;
  if (timed_out_.insert(group).second) to_campaign_.push_back(group);
  set_timer({});
  return false;
}

void WakeQueue::set_timer(Duration after) {
  if (std::exchange(has_timer_, true)) return;
  node_.world.tasks.call_at(node_.world.clock.now() + after, [this] {
    free_window();
    give_turns();
    has_timer_ = false;
    if (!to_wake_.empty() || !to_campaign_.empty()) set_timer(kTurnsEvery);
  });
}

void WakeQueue::free_window() {
  const Instant now = node_.world.clock.now();
  const Duration timeout = node_.options.raft.election_timeout;
  const bool was_full = unanswered_.size() >= window_;
  std::erase_if(unanswered_, [&](const auto& one) {
    const Duration waited = now - one.second;
    if (waited < timeout * 2 && awaits_answers(node_.find(one.first))) return false;
    if (waited >= timeout / 2) {
      window_ = std::max(window_ - 1, kWindowMin);
    } else if (was_full && waited < timeout / 3) {
      window_ = std::min(window_ + 1, kWindowMax);
    }
    return true;
  });
}

void WakeQueue::give_turns() {
  for (std::size_t i = 0; i < kTurnsAtOnce && unanswered_.size() < window_; ++i) {
    const bool wakes = !to_wake_.empty();
    std::deque<GroupId>& queue = wakes ? to_wake_ : to_campaign_;
    if (queue.empty()) return;
    const GroupId id = queue.front();
    queue.pop_front();
    if (!wakes) timed_out_.erase(id);
    HostedGroup* const group = node_.find(id);
    if (group == nullptr || (wakes && !group->wake_in_turn())) continue;
    turn_ = id;
    group->on_deadline();
    turn_ = {};
    if (awaits_answers(group)) unanswered_.emplace_back(id, node_.world.clock.now());
  }
}

}  // namespace plumbline::replica
