#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "nodes/base/ids.h"
#include "nodes/base/time.h"

namespace plumbline::lease {

// What a member can say of a lease to its holder.
struct Standing {
  enum class Kind {
    kAlive,
    kAbsent,      // it was never granted, or has ended
    kEnding,      // it is being revoked: ask again after revocation_ended()
    kNotLeading,  // ask the leader
  };
  Kind kind = Kind::kAbsent;
  Duration ttl;   // of a lease that is alive: its time to live
  Duration left;  // and what is left of it; not less than zero

  friend bool operator==(const Standing&, const Standing&) = default;
};

// Leases that have expired. To revoke them is one command for the log, and only for a log entry of
// this term: in a later one, another leader may have kept them alive meanwhile.
struct Revocation {
  Term term;
  std::vector<LeaseId> leases;

  friend bool operator==(const Revocation&, const Revocation&) = default;
};

// For the log: a later leader gives the lease only this time. Zero: its full time again.
struct Checkpoint {
  LeaseId lease;
  Duration left;  // in whole seconds

  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

// The least time between two checkpoints of a lease, and the least that one leaves it. Leases of up
// to six such intervals get none.
inline constexpr Duration kCheckpointInterval = seconds(10);

// When leases expire. The log grants and ends them, so all members know the same ones. Only the
// leader counts their time, on its own clock.
//
//  1. A lease is not revoked before its time to live has passed since it was granted and since each
//     of its keep-alives that was answered was sent, whatever leaders there were meanwhile: each
//     gives a lease its full time again, or that of its checkpoint. So the log must have withdrawn
//     the checkpoint before a keep-alive is answered.
//  2. While there is a leader that can commit, each lease whose holder is silent is revoked.
//  3. The work of each call is bounded, also when many leases expire at once or a leader begins.
//     keep_alive() costs a search by id.
class Leases {
 public:
  // Of one revocation. Other commands wait while it is applied.
  static constexpr std::size_t kRevokedMax = 25;

  // The log has granted a lease, or this member has found it in its state at a start. Does nothing
  // if it is there already.
  void granted(Instant now, LeaseId lease, Duration ttl);
  // The log has ended a lease, for any reason.
  void ended(LeaseId lease);
  // The log has recorded a checkpoint, or this member has found it in its state.
  void recorded(Instant now, const Checkpoint& checkpoint);
  bool has_checkpoint(LeaseId lease) const;
  // These two only order leases, by what this member knows. One that has ended comes first.
  Instant end_of(LeaseId lease) const;
  // Of its grant or its last keep-alive, as far as this member knows.
  Instant renewal_of(LeaseId lease) const;
  // Calls `visit` with the id, the time to live and the checkpoint of each lease.
  void for_each(const auto& visit) const {
    for (const auto& [id, lease] : leases_) visit(id, lease.ttl, lease.checkpoint);
  }

  // This member leads from now on, or leads no more.
  void lead(Instant now, Term term);
  void follow();
  Term leading() const { return leading_; }  // zero: it does not lead
  // For so long in all, the store has refused keep-alives. That time counts for no lease.
  // REQUIRES: it does not fall.
  void set_stopped(Duration time) { stopped_ = time; }

  // Gives a lease its full time again. `confirmed` is the term in which this member was confirmed
  // as the leader by a majority after the request had arrived, because a deposed leader
  // could answer for a lease that has ended. The answer ignores entries that are not applied yet.
  Standing keep_alive(Instant now, Term confirmed, LeaseId lease);
  // The same without an effect.
  Standing look_up(Instant now, Term confirmed, LeaseId lease) const;

  // What to propose now. Nothing until the last proposal has ended.
  std::optional<Revocation> revoke_expired(Instant now);
  // The proposal was applied, or refused. What it has not ended is proposed again after a while.
  void revocation_ended(Instant now);
  // When to call revoke_expired() next; it may be past. Instant::never(): when something changes.
  Instant next_deadline() const;

  // What to propose now, in this term. Nothing when no lease is left to look at.
  std::optional<std::vector<Checkpoint>> take_checkpoints(Instant now, Duration interval);

 private:
  struct Lease {
    Duration ttl;
    Instant renewed_at;
    Instant queued_at;  // its place in queue_
    Instant record_at;  // its place in to_record_
    Duration checkpoint = {};
    // The deadline, if it was set in the present period of leading. A leader's own checkpoints do
    // not move it.
    std::uint64_t fixed_in = 0;
    Instant fixed = {};

    Duration time_for_new_leader() const { return checkpoint == Duration() ? ttl : checkpoint; }
  };

  // All times of this class are such ones, except in its interface.
  Instant counted(Instant now) const { return now - stopped_; }
  Instant deadline(const Lease& lease) const;
  void fix_deadline(Lease& lease, Instant at) const;
  void queue(LeaseId id, Lease& lease, Instant at);

  std::map<LeaseId, Lease> leases_;
  // When to look at each lease again. A keep-alive makes its deadline later, but does not change
  // this.
  std::set<std::pair<Instant, LeaseId>> queue_;
  std::set<LeaseId> revoking_;                       // not in the queue
  std::set<std::pair<Instant, LeaseId>> to_record_;  // when each may need a checkpoint
  std::uint64_t period_ = 1;                         // counts the changes of the role
  Term leading_;
  Instant leading_since_;
  Duration stopped_ = {};
};

}  // namespace plumbline::lease
