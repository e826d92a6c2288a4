#include "checker/namespaces/operations.h"

#include <algorithm>
#include <utility>

#include "checker/history/text.h"

namespace plumbline::checker::namespaces {

std::map<std::string_view, Operations> group_by_key(const History& history) {
  std::map<std::string_view, Operations> keys;
  for (const Operation& op : history.operations) keys[op.key].push_back(&op);
  return keys;
}

bool succeeded(const Operation& op, Function function) {
  return op.function == function && op.outcome == Outcome::kOk;
}

bool may_have_succeeded(const Operation& op, Function function) {
  return op.function == function && op.outcome != Outcome::kFail;
}

bool is_by_cache(const Operation& op, const Bounds& bounds) {
  return op.outcome == Outcome::kOk && op.server().view().starts_with(bounds.caches.cache_prefix);
}

std::int64_t revision_of(const Operation& op) { return op.revision ? *op.revision : 0; }

bool is_settled(const Operation& op, std::int64_t since, const Bounds& bounds) {
  const mvcc::CacheOptions& caches = bounds.caches;
  return caches.staleness_bound_ns >= 0 &&
         op.invoked_at - caches.staleness_bound_ns > std::max(since, caches.quiet_from);
}

std::int64_t ttl_of(const Value& value, std::int64_t drift_thousandths) {
  constexpr std::int64_t kThousand = 1'000;
  constexpr std::int64_t kTtlMsMax = 1'000'000'000'000;  // 31 years; more would overflow
  if (!value.is_list() || value.list().size() != 2 || !value.list()[1].is_int()) return kNever;
  const std::int64_t ms = value.list()[1].number();
  return ms <= 0 || ms > kTtlMsMax ? kNever : ms * kThousand * (kThousand + drift_thousandths);
}

Report finding(const History& history, std::string_view property, std::string_view topic,
               Operations witness, std::string sentence) {
  std::sort(witness.begin(), witness.end());
  witness.erase(std::unique(witness.begin(), witness.end()), witness.end());
  Report report = mvcc::valid(property);
  report.verdict = Verdict::kInvalid;
  report.topic = topic;
  report.key = witness.back()->key.str();
  report.sentence = std::move(sentence);
  report.from = witness.front()->invoked_at;
  const TimeText time{witness.front()->invoked_at, witness.back()->invoked_at};
  for (const Operation* const op : witness) {
    report.sentence += (op == witness.front() ? ": " : "; ") + client_text(*op) + " at " +
                       time(op->invoked_at, *op) + " (" + answer_text(*op) + ")";
    report.witness.push_back(static_cast<std::uint32_t>(op - history.operations.data()));
    if (op->outcome == Outcome::kOk) report.to = std::max(report.to, op->returned_at);
  }
  return report;
}

}  // namespace plumbline::checker::namespaces
