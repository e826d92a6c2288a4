#include "nodes/service/lease/leases.h"

#include <algorithm>

namespace plumbline::lease {
namespace {

// Leases that one call looks at. Most were kept alive since they were queued.
constexpr std::size_t kExaminedMax = 4 * Leases::kRevokedMax;
constexpr Duration kRetryAfter = milliseconds(500);
constexpr std::size_t kCheckpointsMax = 500;  // of one command
constexpr int kIntervalsOfShortLease = 6;
// Within one time to live, unless they would be more than this number of intervals apart.
constexpr int kCheckpointsPerLease = 30;

Duration in_whole_seconds(Duration span) {
  return seconds((span.ns + seconds(1).ns - 1) / seconds(1).ns);
}

Instant after(Instant start, Duration span) {
  return start >= Instant::never() - span ? Instant::never() : start + span;
}

}  // namespace

void Leases::granted(Instant now, LeaseId id, Duration ttl) {
  now = counted(now);
  const auto [at, is_new] = leases_.try_emplace(id, Lease{ttl, now, now, now});
  if (!is_new) return;
  queue(id, at->second, after(now, ttl));
  to_record_.emplace(now, id);
}

void Leases::ended(LeaseId id) {
  const auto found = leases_.find(id);
  if (found == leases_.end()) return;
  queue_.erase({found->second.queued_at, id});
  to_record_.erase({found->second.record_at, id});
  revoking_.erase(id);
  leases_.erase(found);
}

void Leases::recorded(Instant now, const Checkpoint& checkpoint) {
  const auto found = leases_.find(checkpoint.lease);
  if (found == leases_.end()) return;
  auto& [id, lease] = *found;
  lease.checkpoint = checkpoint.left;
  if (lease.checkpoint == Duration() || lease.fixed_in == period_) return;
  // The deadline may now be earlier than the place in the queue.
  if (queue_.erase({lease.queued_at, id}) != 0)
    queue(id, lease, std::min(lease.queued_at, counted(now)));
}

bool Leases::has_checkpoint(LeaseId id) const {
  const auto found = leases_.find(id);
  return found != leases_.end() && found->second.checkpoint != Duration();
}

void Leases::lead(Instant now, Term term) {
  follow();
  leading_ = term;
  leading_since_ = counted(now);
}

void Leases::follow() {
  leading_ = {};
  ++period_;
  for (const LeaseId id : revoking_) queue(id, leases_.at(id), leases_.at(id).queued_at);
  revoking_.clear();
}

Standing Leases::look_up(Instant now, Term confirmed, LeaseId id) const {
  if (!leading_ || confirmed != leading_) return {Standing::Kind::kNotLeading};
  const auto found = leases_.find(id);
  if (found == leases_.end()) return {Standing::Kind::kAbsent};
  if (revoking_.contains(id)) return {Standing::Kind::kEnding};
  const Lease& lease = found->second;
  return {Standing::Kind::kAlive, lease.ttl, std::max(deadline(lease) - counted(now), Duration())};
}

Standing Leases::keep_alive(Instant now, Term confirmed, LeaseId id) {
  Standing standing = look_up(now, confirmed, id);
  if (standing.kind != Standing::Kind::kAlive) return standing;
  Lease& lease = leases_.at(id);
  lease.renewed_at = counted(now);
  fix_deadline(lease, after(lease.renewed_at, lease.ttl));
  standing.left = standing.ttl;
  return standing;
}

std::optional<Revocation> Leases::revoke_expired(Instant now) {
  if (!leading_ || !revoking_.empty()) return std::nullopt;
  now = counted(now);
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
  now = counted(now);
  for (const LeaseId id : revoking_) queue(id, leases_.at(id), after(now, kRetryAfter));
  revoking_.clear();
}

Instant Leases::next_deadline() const {
  const bool waits = !leading_ || !revoking_.empty() || queue_.empty();
  return waits ? Instant::never() : after(queue_.begin()->first, stopped_);
}

std::optional<std::vector<Checkpoint>> Leases::take_checkpoints(Instant now, Duration interval) {
  now = counted(now);
  const auto is_due = [&] { return !to_record_.empty() && to_record_.begin()->first <= now; };
  if (!leading_ || !is_due()) return std::nullopt;
  std::vector<Checkpoint> checkpoints;
  for (std::size_t examined = 0; examined < kCheckpointsMax && is_due(); ++examined) {
    const LeaseId id = to_record_.extract(to_record_.begin()).value().second;
    Lease& lease = leases_.at(id);
    if (lease.ttl <= interval * kIntervalsOfShortLease) continue;
    const Duration step =
        std::clamp(lease.ttl / kCheckpointsPerLease, interval, interval * kCheckpointsPerLease);
    const Duration left = in_whole_seconds(deadline(lease) - now);
    const Duration passed = std::max(lease.time_for_new_leader() - left, Duration());
    if (passed >= step && left >= interval) {
      fix_deadline(lease, deadline(lease));
      checkpoints.push_back({id, left});
    }
    lease.record_at = now + (passed >= step ? step : step - passed);
    to_record_.emplace(lease.record_at, id);
  }
  return checkpoints;
}

Instant Leases::deadline(const Lease& lease) const {
  if (lease.fixed_in == period_) return lease.fixed;
  return after(std::max(lease.renewed_at, leading_since_), lease.time_for_new_leader());
}

Instant Leases::end_of(LeaseId lease) const {
  const auto known = leases_.find(lease);
  return known == leases_.end() ? Instant() : deadline(known->second);
}

Instant Leases::renewal_of(LeaseId lease) const {
  const auto known = leases_.find(lease);
  return known == leases_.end() ? Instant() : known->second.renewed_at;
}

void Leases::fix_deadline(Lease& lease, Instant at) const {
  lease.fixed_in = period_;
  lease.fixed = at;
}

void Leases::queue(LeaseId id, Lease& lease, Instant at) {
  lease.queued_at = at;
  queue_.emplace(at, id);
}

}  // namespace plumbline::lease
