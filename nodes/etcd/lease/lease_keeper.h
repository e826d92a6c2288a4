#pragma once

#include <optional>
#include <set>
#include <span>
#include <vector>

#include "nodes/etcd/executor.h"
#include "nodes/etcd/lease/expiries.h"
#include "nodes/etcd/lease/unapplied.h"
#include "nodes/etcd/state/live_state.h"
#include "nodes/replica/group.h"
#include "nodes/service/lease/leases.h"
#include "nodes/service/raft_front/deadline_clock.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// What a member does for leases while it leads: it renews them, revokes those that have expired,
// and logs the time that long ones have left.
class LeaseKeeper {
 public:
  // For each lease of a question: it is alive, or absent. None: ask again.
  using Standings = std::vector<std::optional<lease::Standing>>;

  // REQUIRES: all of them live as long as the node, as this does.
  LeaseKeeper(World& world, replica::Group& group, LiveState& live, Executor& executor,
              Duration checkpoint_interval);

  // Renews the leases if `keep_alive` is true. One confirmation by a majority serves all of them.
  Standings ask(Yield& yield, std::span<const LeaseId> leases, bool keep_alive, Instant deadline);

 private:
  void run(Yield& yield);
  bool follow_log();
  bool knows_all_deadlines();
  Instant expiry_time() const;
  void revoke_expired(Yield& yield);
  void record_checkpoints(Yield& yield);
  bool may_be_replaced(LeaseId lease) const;
  void propose(const std::vector<lease::Checkpoint>& checkpoints);
  replica::Reply confirm(Yield& yield, Instant deadline);
  std::optional<lease::Standing> judge(LeaseId lease, bool keep_alive, LogIndex confirmed,
                                       std::vector<lease::Checkpoint>& withdrawals);

  World& world_;
  replica::Group& group_;
  LiveState& live_;
  Executor& executor_;
  const Duration checkpoint_interval_;
  service::DeadlineClock deadlines_{world_.clock, group_, service::DeadlineClock::Needs::kAnswer};
  Unapplied unapplied_;
  Expiries expiries_{world_, group_};
  std::multiset<Instant> waiting_since_;  // of the calls of ask()
};

}  // namespace plumbline::etcd
