#pragma once

#include <optional>
#include <vector>

#include "nodes/etcd/mvcc/store.h"
#include "nodes/etcd/requests.h"
#include "nodes/machine/answer.h"
#include "nodes/service/lease/leases.h"

// Requests about leases, as requests.h has those about keys.
namespace plumbline::etcd {

// In seconds, as in etcd with its default settings.
inline constexpr std::int64_t kTtlMin = 2;
inline constexpr std::int64_t kTtlMax = 9'000'000'000;

bool is_about_leases(Method method);
Review review_lease_request(const Request& request);
// REQUIRES: the review has no refusal.
machine::Answer execute_lease_request(mvcc::Store& store, const Request& request);
// Those that the request may have granted or ended.
std::vector<LeaseId> leases_changed_by(const Request& request, const machine::Answer& answer);

// Revokes all of them; those that are gone already do not matter.
Bytes revoke_command(const std::vector<LeaseId>& leases);

Bytes checkpoint_command(const std::vector<lease::Checkpoint>& checkpoints);
// Empty for other commands. REQUIRES: the request has passed its review.
std::vector<lease::Checkpoint> checkpoints_in(const Request& request);

}  // namespace plumbline::etcd
