#include "nodes/service/lease/leases.h"

#include <algorithm>

namespace plumbline::lease {
namespace {

// Leases that one call looks at. Most were kept alive since they were queued.
constexpr std::size_t kExaminedMax = 4 * Leases::kRevokedMax;
constexpr Duration kRetryAfter = milliseconds(500);

Instant after(Instant start, Duration span) {
  return span >= Instant::never() - start ? Instant::never() : start + span;
}

}  // namespace

void Leases::granted(Instant now, LeaseId id, Duration ttl) {
  const auto [at, is_new] = leases_.try_emplace(id, Lease{ttl, now, now});
  if (is_new) queue(id, at->second, after(now, ttl));
}

void Leases::ended(LeaseId id) {
  const auto found = leases_.find(id);
  if (found == leases_.end()) return;
  queue_.erase({found->second.queued_at, id});
  revoking_.erase(id);
  leases_.erase(found);
}

void Leases::lead(Instant now, Term term) {
  follow();
  leading_ = term;
  leading_since_ = now;
}

void Leases::follow() {
  leading_ = {};
  for (const LeaseId id : revoking_) queue(id, leases_.at(id), leases_.at(id).queued_at);
  revoking_.clear();
}

Standing Leases::look_up(Instant now, Term confirmed, LeaseId id) const {
  if (!leading_ || confirmed != leading_) return {Standing::Kind::kNotLeading};
  const auto found = leases_.find(id);
  if (found == leases_.end()) return {Standing::Kind::kAbsent};
  if (revoking_.contains(id)) return {Standing::Kind::kEnding};
  const Lease& lease = found->second;
  return {Standing::Kind::kAlive, lease.ttl, std::max(deadline(lease) - now, Duration())};
}

Standing Leases::keep_alive(Instant now, Term confirmed, LeaseId id) {
  Standing standing = look_up(now, confirmed, id);
  if (standing.kind != Standing::Kind::kAlive) return standing;
  leases_.at(id).renewed_at = now;
  standing.left = standing.ttl;
  return standing;
}

std::optional<Revocation> Leases::revoke_expired(Instant now) {
  if (!leading_ || !revoking_.empty()) return std::nullopt;
  Revocation revocation{leading_, {}};
  for (std::size_t examined = 0; examined < kExaminedMax; ++examined) {
    if (queue_.empty() || queue_.begin()->first > now) break;
    if (revocation.leases.size() == kRevokedMax) break;
    const LeaseId id = queue_.begin()->second;
    queue_.erase(queue_.begin());
    Lease& lease = leases_.at(id);
    if (const Instant at = deadline(lease); at > now) {
      queue(id, lease, at);
    } else {
      revoking_.insert(id);
      revocation.leases.push_back(id);
    }
  }
  if (revocation.leases.empty()) return std::nullopt;
  return revocation;
}

void Leases::revocation_ended(Instant now) {
  for (const LeaseId id : revoking_) queue(id, leases_.at(id), after(now, kRetryAfter));
  revoking_.clear();
}

Instant Leases::next_deadline() const {
  const bool waits = !leading_ || !revoking_.empty() || queue_.empty();
  return waits ? Instant::never() : queue_.begin()->first;
}

Instant Leases::deadline(const Lease& lease) const {
  return after(std::max(lease.renewed_at, leading_since_), lease.ttl);
}

void Leases::queue(LeaseId id, Lease& lease, Instant at) {
  lease.queued_at = at;
  queue_.emplace(at, id);
}

}  // namespace plumbline::lease
