#include <algorithm>

#include "checker/mvcc/locks.h"
#include "checker/namespaces/checks.h"
#include "checker/namespaces/operations.h"

namespace plumbline::checker::namespaces {
namespace {

// The holder certainly has the lock from the answer to `taken` until this time.
std::int64_t held_until(const Operation& taken, const Operations& all, const Bounds& bounds) {
  const std::int64_t ttl = ttl_of(taken.arguments[1], -bounds.drift_thousandths);
  const std::int64_t expiry = taken.invoked_at + std::min(ttl, kNever - taken.invoked_at);
  const auto release = std::find_if(all.begin(), all.end(), [&](const Operation* op) {
    return may_have_succeeded(*op, Function::kCas) && op->arguments[0] == taken.arguments[1];
  });
  return release == all.end() ? expiry : std::min(expiry, (*release)->invoked_at);
}

bool takes_lock(const Operation& op) { return is_answered_swap(op) && op.arguments[0].is_nil(); }

Report check_exclusion(const History& history, const Bounds& bounds) {
  constexpr std::string_view kProperty = "lock-exclusion";
  for (const auto& [lock, all] : group_by_key(history)) {
    Operations holders = all;
    std::erase_if(holders, [](const Operation* op) { return !takes_lock(*op); });
    std::stable_sort(holders.begin(), holders.end(), [](const Operation* a, const Operation* b) {
      return revision_of(*a) < revision_of(*b);
    });
    for (std::size_t i = 1; i < holders.size(); ++i) {
      if (holders[i]->returned_at >= held_until(*holders[i - 1], all, bounds)) continue;
      return finding(history, kProperty, "two-holders", {holders[i - 1], holders[i]},
                     "a lock was granted before its previous token was released or had expired");
    }
  }
  return mvcc::valid(kProperty);
}

}  // namespace

std::vector<Report> check_locks(const History& history, const Bounds& bounds) {
  return {check_exclusion(history, bounds), mvcc::check_fencing(history)};
}

}  // namespace plumbline::checker::namespaces
