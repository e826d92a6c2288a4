#pragma once

#include <cstddef>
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

// When leases expire. The log grants and ends them, so all members know the same ones. Only the
// leader counts their time, on its own clock.
//
//  1. A lease is not revoked before its time to live has passed since it was granted and since each
//     of its keep-alives that was answered was sent, whatever leaders there were meanwhile: each
//     gives all leases their full time again.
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

  // This member leads from now on, or leads no more.
  void lead(Instant now, Term term);
  void follow();
  Term leading() const { return leading_; }  // zero: it does not lead

  // Gives a lease its full time again. `confirmed` is the term in which this member was confirmed
  // as the leader by a majority after the request had arrived, and had applied all that was
  // committed by then. Without that, a leader that was deposed could answer for a lease that has
  // ended.
  Standing keep_alive(Instant now, Term confirmed, LeaseId lease);
  // The same without an effect.
  Standing look_up(Instant now, Term confirmed, LeaseId lease) const;

  // What to propose now. Nothing until the last proposal has ended.
  std::optional<Revocation> revoke_expired(Instant now);
  // The proposal was applied, or refused. What it has not ended is proposed again after a while.
  void revocation_ended(Instant now);
  // When to call revoke_expired() next; it may be past. Instant::never(): when something changes.
  Instant next_deadline() const;

 private:
  struct Lease {
    Duration ttl;
    Instant renewed_at;
    Instant queued_at;  // its place in queue_
  };

  Instant deadline(const Lease& lease) const;
  void queue(LeaseId id, Lease& lease, Instant at);

  std::map<LeaseId, Lease> leases_;
  // When to look at each lease again. A keep-alive makes its deadline later, but does not change
  // this.
  std::set<std::pair<Instant, LeaseId>> queue_;
  std::set<LeaseId> revoking_;  // not in the queue
  Term leading_;
  Instant leading_since_;
};

}  // namespace plumbline::lease
