#include "nodes/replica/wake_queue.h"

#include "nodes/replica/hosting.h"

namespace plumbline::replica {
namespace {

constexpr Duration kWakeEvery = milliseconds(4);
constexpr std::size_t kWokenAtOnce = 128;
constexpr std::size_t kElectionsMax = 256;

}  // namespace

void WakeQueue::add(GroupId group) {
  waiting_.push_back(group);
  if (std::exchange(has_timer_, true)) return;
  node_.world.tasks.call_at(node_.world.clock.now(), [this] { wake_some(); });
}

void WakeQueue::wake_some() {
  const Instant now = node_.world.clock.now();
  std::erase_if(electing_, [&](const auto& election) {
    const HostedGroup* const group = node_.find(election.first);
    return group == nullptr || !group->awaits_leader() || now >= election.second;
  });
  std::size_t woken = 0;
  while (!waiting_.empty() && woken < kWokenAtOnce && electing_.size() < kElectionsMax) {
    const GroupId id = waiting_.front();
    waiting_.pop_front();
    HostedGroup* const group = node_.find(id);
    if (group == nullptr || !group->wake_in_turn()) continue;
    ++woken;
    if (group->awaits_leader())
      electing_.emplace_back(id, now + node_.options.raft.election_timeout * 2);
  }
  has_timer_ = !waiting_.empty();
  if (has_timer_) node_.world.tasks.call_at(now + kWakeEvery, [this] { wake_some(); });
}

}  // namespace plumbline::replica
