#include "scenarios/stores/repairs/lags.h"

#include <algorithm>
#include <vector>

#include "nodes/replica/hosted_groups.h"

namespace plumbline::repairs {

const scenarios::RaftCluster* cluster_of(const scenarios::ClientContext& context) {
  const auto* const excuses = dynamic_cast<const scenarios::Excuses*>(context.recorder.umpire());
  if (excuses == nullptr) return nullptr;
  return dynamic_cast<const scenarios::RaftCluster*>(&excuses->cluster());
}

bool has_had_only(const scenarios::RaftCluster& cluster, TrueTime since,
                  const std::function<bool(const scenarios::Fault&)>& is_allowed) {
  return std::ranges::all_of(cluster.fault_periods(), [&](const scenarios::FaultPeriod& period) {
    return period.ended < since || is_allowed(period.fault);
  });
}

std::map<GroupId, const replica::Group*> Lags::groups_on(NodeId node) const {
  const replica::Replica* const running = cluster_.replica_on(node);
  if (running == nullptr) return {};
  std::vector<GroupId> ids;
  if (running->hosted() != nullptr) ids = running->hosted()->running();
  ids.emplace_back(1);
  std::map<GroupId, const replica::Group*> groups;
  for (const GroupId id : ids) {
    const replica::Group* const group = running->group(id);
    if (group != nullptr && group->core() != nullptr) groups[id] = group;
  }
  return groups;
}

std::map<GroupId, const replica::Group*> Lags::foremost() const {
  std::map<GroupId, const replica::Group*> best;
  for (const NodeId node : cluster_.nodes()) {
    for (const auto& [id, group] : groups_on(node)) {
      const replica::Group*& known = best[id];
      if (known == nullptr || group->applied() > known->applied()) known = group;
    }
  }
  return best;
}

void Lags::sample() {
  std::map<Seat, std::deque<Awaited>> before = std::exchange(awaited_, {});
  for (const auto& [id, first] : foremost()) {
    for (const raft::Seat& seat : first->core()->configuration().seats) {
      const auto [place, is_new] = awaited_.try_emplace({seat.node, id});
      if (!is_new) continue;
      std::deque<Awaited>& awaited = place->second = std::move(before[place->first]);
      if (awaited.empty() || awaited.back().index < first->applied())
        awaited.push_back({first->applied(), cluster_.now()});
      const auto own = groups_on(seat.node);
      const LogIndex applied = own.contains(id) ? own.at(id)->applied() : LogIndex();
      while (!awaited.empty() && awaited.front().index <= applied) awaited.pop_front();
    }
  }
}

Duration Lags::lag_of(const std::deque<Awaited>& awaited) const {
  return awaited.empty() ? Duration() : cluster_.now() - awaited.front().since;
}

Duration Lags::of(NodeId node) const {
  Duration longest;
  for (const auto& [seat, awaited] : awaited_) {
    if (seat.first == node) longest = std::max(longest, lag_of(awaited));
  }
  return longest;
}

bool Lags::leads(NodeId node) const {
  return std::ranges::any_of(groups_on(node),
                             [](const auto& one) { return one.second->core()->leading(); });
}

}  // namespace plumbline::repairs
