// The log grants and ends leases. Only the leader has their deadlines, in memory.
//
// 1. For a keep-alive, the leader has a majority confirm that it still leads, and then moves the
//    deadline. Otherwise a deposed leader would promise time that its successor does not grant.
// 2. The answer waits only for entries about the same lease: until a revocation is applied, and
//    until the withdrawal of a checkpoint is committed.
// 3. When a deadline has passed, the leader proposes the revocation, which deletes the keys.

#include "nodes/etcd/lease/lease_keeper.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/etcd/lease/lease_requests.h"
#include "nodes/fiber/sync.h"
#include "nodes/replica/attempts.h"

namespace plumbline::etcd {
namespace {

const trace::Probe kLeasesExpire{"lease.expiry_proposed", trace::Probe::Need::kOptional};
const trace::Probe kCheckpointProposed{"lease.checkpoint_proposed", trace::Probe::Need::kOptional};
const trace::Probe kWaitsForEntry{"lease.answer_waits_for_entry", trace::Probe::Need::kOptional};

// Leases that expire within this time are revoked together.
constexpr Duration kRevokeEvery = milliseconds(500);
// How long a lease that waits for an entry holds up the others of its question.
constexpr Duration kWaitForEntries = milliseconds(250);
constexpr Duration kJudgeAgainEvery = milliseconds(5);

// An overloaded leader has room again when an entry is applied. Repeats the command at each such
// moment, because clients would have taken the room at any later one.
void propose_in_this_term(Yield& yield, World& world, replica::Group& group, const Blob& command) {
  for (const Term term = group.core()->term(); group.core()->term() == term;) {
    fiber::Event ended;
    bool overloaded = false;
    const auto done = [&](const replica::Reply& reply) {
      overloaded = reply.how == replica::Ended::kOverloaded;
      ended.set();
    };
    group.requests().propose_weighed({command, done});
    ended.wait(yield);
    if (!overloaded) return;
    const replica::Reply next =
        replica::wait_for(yield, world, world.clock.now() + kRevokeEvery, [&](replica::Done done) {
          group.wait_until_applied(group.applied().next(), std::move(done));
        });
    if (next.how != replica::Ended::kDone) return;
  }
}

}  // namespace

LeaseKeeper::LeaseKeeper(World& world, replica::Group& group, LiveState& live, Executor& executor,
                         Duration checkpoint_interval)
    : world_(world),
      group_(group),
      live_(live),
      executor_(executor),
      checkpoint_interval_(checkpoint_interval) {
  world_.tasks.spawn("lease.revoke", [this](Yield& yield) { run(yield); });
}

void LeaseKeeper::run(Yield& yield) {
  for (;;) {
    const Instant due = world_.clock.now() + kRevokeEvery;
    world_.tasks.sleep_until(yield, due);
    // After a pause of this process, keep-alives that came in time may still be in their sockets.
    if (world_.clock.now() > due + kRevokeEvery) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kRevokeEvery);
    }
    revoke_expired(yield);
    record_checkpoints(yield);
  }
}

// Call it after each suspension. False: this member does not lead, or still loads its state.
bool LeaseKeeper::follow_log() {
  live_.leases.set_stopped(deadlines_.stopped());
  // The guard admits no keep-alive during the replay of the log, so that time must not count.
  const Term term = executor_.leads() && group_.has_replayed() ? executor_.term() : Term();
  // Deadlines hold for one term. Between two terms of this member, another leader may have renewed
  // any lease.
  if (term != live_.leases.leading()) {
    if (term) {
      live_.leases.lead(world_.clock.now(), term);
    } else {
      live_.leases.follow();
    }
  }
  if (!term || group_.applied() < group_.core()->base().index) return false;
  unapplied_.follow(*group_.core(), group_.applied());
  return true;
}

// An entry of an earlier term may withdraw a checkpoint.
bool LeaseKeeper::knows_all_deadlines() {
  return follow_log() && group_.applied() <= group_.core()->commit() &&
         group_.core()->term_at(group_.applied()) == executor_.term();
}

// Time stands still for all leases while a keep-alive waits, because others may be queued after it.
Instant LeaseKeeper::expiry_time() const {
  return waiting_since_.empty() ? world_.clock.now() : *waiting_since_.begin();
}

// The command enters the log in the term in which it was decided, or never. A later leader that has
// it in its log answers no keep-alive of these leases before it has applied it.
void LeaseKeeper::revoke_expired(Yield& yield) {
  while (knows_all_deadlines() && live_.leases.next_deadline() <= expiry_time()) {
    auto revocation = live_.leases.revoke_expired(expiry_time());
    if (!revocation) {
      world_.tasks.sleep_until(yield, world_.clock.now());  // others have their turn
      continue;
    }
    expiries_.keep_fitting(yield, revocation->leases);
    // Meanwhile the term may have ended, or a lease.
    if (!knows_all_deadlines()) revocation->leases.clear();
    std::erase_if(revocation->leases, [&](LeaseId lease) {
      const auto standing = live_.leases.look_up(world_.clock.now(), revocation->term, lease);
      return standing.kind != lease::Standing::Kind::kEnding;
    });
    std::erase_if(revocation->leases, [this](LeaseId lease) { return may_be_replaced(lease); });
    if (!revocation->leases.empty()) {
      world_.trace.reached(kLeasesExpire);
      // The executor would forward the command to a new leader, which may have renewed the leases.
      propose_in_this_term(yield, world_, group_, Blob(revoke_command(revocation->leases)));
    }
    live_.leases.revocation_ended(world_.clock.now());
  }
}

void LeaseKeeper::record_checkpoints(Yield& yield) {
  while (knows_all_deadlines() && group_.protocol() > raft::kFirstProtocol &&
         !group_.disk_is_full()) {
    auto checkpoints = live_.leases.take_checkpoints(world_.clock.now(), checkpoint_interval_);
    if (!checkpoints) return;
    std::erase_if(*checkpoints, [this](const auto& one) { return may_be_replaced(one.lease); });
    propose(*checkpoints);
    world_.tasks.sleep_until(yield, world_.clock.now());
  }
}

// At the end of the log, its id may be that of a new lease.
bool LeaseKeeper::may_be_replaced(LeaseId lease) const {
  return unapplied_.may_revoke(lease, group_.core()->last_index());
}

// The log shows what has become of them.
void LeaseKeeper::propose(const std::vector<lease::Checkpoint>& checkpoints) {
  if (checkpoints.empty()) return;
  world_.trace.reached(kCheckpointProposed);
  group_.propose(Blob(checkpoint_command(checkpoints)), [](const replica::Reply&) {});
}

replica::Reply LeaseKeeper::confirm(Yield& yield, Instant deadline) {
  return replica::wait_for(yield, world_, deadline,
                           [&](replica::Done done) { group_.confirm_leader(std::move(done)); });
}

LeaseKeeper::Standings LeaseKeeper::ask(Yield& yield, std::span<const LeaseId> leases,
                                        bool keep_alive, Instant deadline) {
  Standings standings(leases.size());
  if (!follow_log()) return standings;
  const Term term = executor_.term();
  const auto since = waiting_since_.insert(world_.clock.now());
  // More time is always safe. Only the promise needs the confirmation.
  if (keep_alive) {
    for (const LeaseId lease : leases) live_.leases.keep_alive(*since, term, lease);
  }
  const replica::Reply confirmed = confirm(yield, deadline);
  marks::may_stall(yield, "lease.leader_confirmed");
  const Instant until = std::min(deadline, world_.clock.now() + kWaitForEntries);
  while (confirmed.how == replica::Ended::kDone && follow_log() && executor_.term() == term) {
    std::vector<lease::Checkpoint> withdrawals;
    for (std::size_t i = 0; i < leases.size(); ++i) {
      if (!standings[i]) standings[i] = judge(leases[i], keep_alive, confirmed.index, withdrawals);
    }
    propose(withdrawals);
    const auto is_decided = [](const auto& standing) { return standing.has_value(); };
    if (std::ranges::all_of(standings, is_decided) || world_.clock.now() >= until) break;
    world_.trace.reached(kWaitsForEntry);
    world_.tasks.sleep_until(yield, world_.clock.now() + kJudgeAgainEvery);
  }
  if (world_.clock.now() < *since + kWaitForEntries) {
    waiting_since_.erase(since);
  } else {
    // The keep-alives that were queued during such a long wait are on their way now.
    world_.tasks.call_at(world_.clock.now() + kRevokeEvery,
                         [this, since] { waiting_since_.erase(since); });
  }
  return standings;
}

std::optional<lease::Standing> LeaseKeeper::judge(LeaseId lease, bool keep_alive,
                                                  LogIndex confirmed,
                                                  std::vector<lease::Checkpoint>& withdrawals) {
  using Kind = lease::Standing::Kind;
  const Instant now = world_.clock.now();
  const LogIndex commit = group_.core()->commit();
  const lease::Standing standing = keep_alive
                                       ? live_.leases.keep_alive(now, executor_.term(), lease)
                                       : live_.leases.look_up(now, executor_.term(), lease);
  if (standing.kind == Kind::kAbsent && !unapplied_.may_grant(confirmed)) return standing;
  // A revocation may or may not succeed. Neither "alive" nor "gone" is safe before that is decided.
  if (standing.kind != Kind::kAlive || unapplied_.may_revoke(lease, commit)) return std::nullopt;
  const std::optional<Unapplied::Checkpoint> last = unapplied_.last_checkpoint(lease);
  if (!keep_alive) return last && last->index <= confirmed ? std::nullopt : std::optional(standing);
  if (last ? !last->is_withdrawal : live_.leases.has_checkpoint(lease)) {
    withdrawals.push_back({lease, Duration()});
    return std::nullopt;
  }
  return last && last->index > commit ? std::nullopt : std::optional(standing);
}

}  // namespace plumbline::etcd
