#include <algorithm>
#include <optional>

#include "checker/namespaces/checks.h"
#include "checker/namespaces/operations.h"

namespace plumbline::checker::namespaces {
namespace {

constexpr std::string_view kNeverEarly = "expiry-never-early";
constexpr std::string_view kInTime = "expiry-in-time";
constexpr std::string_view kIsFinal = "expiry-is-final";

// After the last fault, the leader may still change for this long, which may extend a TTL.
constexpr std::int64_t kLeaderSettlesNs = 4'000'000'000;
// The store counts milliseconds, and may begin when the leader applies the write.
constexpr std::int64_t kLateStartNs = 100'000'000;

// One read, and all operations on its key.
struct ExpiringRead {
  const History& history;
  const Bounds& bounds;
  const Operations& all;
  const Operation& read;

  // Of the answered writes that the read must reflect, the last one.
  const Operation* last_write_before() const {
    const Operation* last = nullptr;
    for (const Operation* const op : all) {
      if (!succeeded(*op, Function::kWrite)) continue;
      const bool precedes = is_by_cache(read, bounds) ? revision_of(*op) <= revision_of(read)
                                                      : op->returned_at < read.invoked_at;
      if (precedes && (last == nullptr || revision_of(*op) > revision_of(*last))) last = op;
    }
    return last;
  }

  const Operation* shown_write() const {
    const auto found = std::find_if(all.begin(), all.end(), [&](const Operation* op) {
      return succeeded(*op, Function::kWrite) && op->arguments[0] == read.results[0];
    });
    return found == all.end() ? nullptr : *found;
  }

  std::optional<Report> find_early_expiry() const {
    const Operation* const last = read.results[0].is_nil() ? last_write_before() : nullptr;
    if (last == nullptr) return std::nullopt;
    for (const Operation* const op : all) {
      if (!may_have_succeeded(*op, Function::kWrite)) continue;
      const bool is_replaced = op->outcome == Outcome::kOk && revision_of(*op) < revision_of(*last);
      const std::int64_t ttl = ttl_of(op->arguments[0], -bounds.drift_thousandths);
      if (!is_replaced && read.returned_at - op->invoked_at >= ttl) return std::nullopt;
    }
    return finding(history, kNeverEarly, "lease-ended-early", {last, &read},
                   "a key is absent although no TTL has passed");
  }

  std::optional<Report> find_late_expiry() const {
    const Operation* const write = shown_write();
    if (write == nullptr || bounds.caches.quiet_from == kNever) return std::nullopt;
    const std::int64_t start =
        std::max(write->returned_at, bounds.caches.quiet_from + kLeaderSettlesNs);
    const std::int64_t ttl = ttl_of(write->arguments[0], 2 * bounds.drift_thousandths);
    if (read.invoked_at - start - kLateStartNs <= ttl) return std::nullopt;
    if (is_by_cache(read, bounds) && !is_settled(read, start + ttl, bounds)) return std::nullopt;
    return finding(history, kInTime, "lease-for-ever", {write, &read},
                   "a key is visible after its TTL");
  }

  std::optional<Report> find_return() const {
    const Operation* const write = is_by_cache(read, bounds) ? nullptr : shown_write();
    if (write == nullptr) return std::nullopt;
    for (const Operation* const op : all) {
      const bool misses =
          succeeded(*op, Function::kRead) && !is_by_cache(*op, bounds) && op->results[0].is_nil();
      if (misses && write->returned_at < op->invoked_at && op->returned_at < read.invoked_at) {
        return finding(history, kIsFinal, "resurrected-value", {write, op, &read},
                       "an expired key is visible again");
      }
    }
    return std::nullopt;
  }
};

Report check_each_read(const History& history, const Bounds& bounds, std::string_view property,
                       std::optional<Report> (ExpiringRead::*find)() const) {
  for (const auto& [key, all] : group_by_key(history)) {
    for (const Operation* const op : all) {
      if (!succeeded(*op, Function::kRead)) continue;
      if (const auto report = (ExpiringRead{history, bounds, all, *op}.*find)()) return *report;
    }
  }
  return mvcc::valid(property);
}

}  // namespace

std::vector<Report> check_expiry(const History& history, const Bounds& bounds) {
  return {check_each_read(history, bounds, kNeverEarly, &ExpiringRead::find_early_expiry),
          check_each_read(history, bounds, kInTime, &ExpiringRead::find_late_expiry),
          check_each_read(history, bounds, kIsFinal, &ExpiringRead::find_return)};
}

}  // namespace plumbline::checker::namespaces
