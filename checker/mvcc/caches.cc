#include "checker/mvcc/caches.h"

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "checker/history/text.h"
#include "checker/mvcc/report.h"

namespace plumbline::checker::mvcc {
namespace {

using Index = std::uint32_t;

// The answered changes of one key in the order of their revisions, and what else may have written.
struct KeyChanges {
  std::vector<Index> answered;
  std::vector<Index> unknown;
};

class Caches {
 public:
  Caches(const History& history, const CacheOptions& options)
      : history_(history), options_(options) {
    for (Index i = 0; i < history.operations.size(); ++i) take(i);
    for (auto& [key, changes] : changes_) {
      std::stable_sort(changes.answered.begin(), changes.answered.end(),
                       [&](Index a, Index b) { return revision(a) < revision(b); });
    }
  }

  const std::vector<Index>& reads() const { return reads_; }
  const Operation& op(Index i) const { return history_.operations[i]; }
  const CacheOptions& options() const { return options_; }
  // Nothing was ever there at a revision of 0.
  std::int64_t revision(Index i) const { return op(i).revision ? *op(i).revision : 0; }

  const KeyChanges& changes(const Text& key) const {
    static const KeyChanges kNone;
    const auto at = changes_.find(key);
    return at == changes_.end() ? kNone : at->second;
  }

  static bool is_change(const Operation& op) {
    return op.function == Function::kWrite || op.function == Function::kPut ||
           op.function == Function::kDelete;
  }
  static Value value_after(const Operation& op) {
    return op.function == Function::kDelete ? Value() : op.arguments[0];
  }

  // The first answered change that the read lacks, with a revision up to `up_to`, that had returned
  // before `by`. A delete of an absent key changes nothing.
  std::optional<Index> missed_change(Index read, std::int64_t up_to, std::int64_t by) const {
    const auto& all = changes(op(read).key).answered;
    auto at = std::upper_bound(all.begin(), all.end(), revision(read),
                               [&](std::int64_t r, Index i) { return r < revision(i); });
    for (; at != all.end() && revision(*at) <= up_to; ++at) {
      const bool stays_absent = op(read).results[0].is_nil() && value_after(op(*at)).is_nil();
      if (op(*at).returned_at < by && !stays_absent) return *at;
    }
    return std::nullopt;
  }

  // If the read shows an absent key: a write up to its revision that no delete can have followed.
  std::optional<Index> lost_write(Index read) const {
    if (!op(read).results[0].is_nil()) return std::nullopt;
    const KeyChanges& all = changes(op(read).key);
    const auto deletes = [&](Index i) { return value_after(op(i)).is_nil(); };
    const auto last = std::find_if(all.answered.rbegin(), all.answered.rend(),
                                   [&](Index i) { return revision(i) <= revision(read); });
    if (last == all.answered.rend() || deletes(*last)) return std::nullopt;
    if (std::any_of(all.unknown.begin(), all.unknown.end(), deletes)) return std::nullopt;
    return *last;
  }

  // Its own process has made what this read saw.
  bool saw_own_change(Index read) const {
    const std::vector<Index>& all = changes(op(read).key).answered;
    auto at = std::lower_bound(all.begin(), all.end(), revision(read),
                               [&](Index i, std::int64_t r) { return revision(i) < r; });
    for (; at != all.end() && revision(*at) == revision(read); ++at) {
      if (op(*at).process == op(read).process) return true;
    }
    return false;
  }

  std::string who(Index i) const { return client_text(op(i)); }
  std::string read_text(Index i) const {
    const TimeText time{op(i).invoked_at};
    return who(i) + ", called at " + time(op(i).invoked_at) + ", was answered by " +
           op(i).server().str() + " with " + to_text(op(i).results[0]) + " of revision " +
           std::to_string(revision(i));
  }

  Report finding(std::string_view property, std::string_view topic, std::vector<Index> witness,
                 std::string sentence) const {
    std::sort(witness.begin(), witness.end());
    Report report;
    report.verdict = Verdict::kInvalid;
    report.property = property;
    report.topic = topic;
    report.key = op(witness.back()).key.str();
    report.sentence = std::move(sentence);
    report.from = op(witness.front()).invoked_at;
    for (const Index i : witness) {
      report.witness.push_back(i);
      if (op(i).outcome == Outcome::kOk) report.to = std::max(report.to, op(i).returned_at);
    }
    return report;
  }

 private:
  void take(Index i) {
    const Operation& one = op(i);
    const bool ok = one.outcome == Outcome::kOk;
    if (is_cached(one, options_)) reads_.push_back(i);
    if (!is_change(one) || one.outcome == Outcome::kFail) return;
    KeyChanges& changes = changes_[one.key];
    (ok && one.revision ? changes.answered : changes.unknown).push_back(i);
  }

  const History& history_;
  const CacheOptions& options_;
  std::vector<Index> reads_;  // By caches, in the order of their calls.
  std::map<Text, KeyChanges> changes_;
};

constexpr std::int64_t kAnyRevision = std::numeric_limits<std::int64_t>::max();

}  // namespace

bool is_cached(const Operation& operation, const CacheOptions& options) {
  const bool reads = operation.function == Function::kRead || operation.function == Function::kGet;
  return reads && operation.outcome == Outcome::kOk &&
         operation.server().view().starts_with(options.cache_prefix);
}

Report check_cache_no_invention(const History& history, const CacheOptions& options) {
  constexpr std::string_view kProperty = "cache-no-invention";
  const Caches caches(history, options);
  for (const Index read : caches.reads()) {
    const Value& seen = caches.op(read).results[0];
    const KeyChanges& changes = caches.changes(caches.op(read).key);
    for (const Index change : changes.answered) {
      if (caches.revision(change) != caches.revision(read)) continue;
      if (Caches::value_after(caches.op(change)) == seen) continue;
      return caches.finding(
          kProperty, "wrong-answer", {change, read},
          caches.read_text(read) + ", but that revision was made by " + caches.who(change));
    }
    const auto wrote = [&](Index change) { return Caches::value_after(caches.op(change)) == seen; };
    const bool known = seen.is_nil() ||
                       std::any_of(changes.answered.begin(), changes.answered.end(), wrote) ||
                       std::any_of(changes.unknown.begin(), changes.unknown.end(), wrote);
    if (known) continue;
    return caches.finding(kProperty, "never-written", {read},
                          caches.read_text(read) + ", which no operation had written");
  }
  return valid(kProperty);
}

Report check_cache_monotonic(const History& history, const CacheOptions& options) {
  constexpr std::string_view kProperty = "cache-monotonic";
  const Caches caches(history, options);
  std::map<std::pair<std::int64_t, Text>, Index> newest;
  for (const Index read : caches.reads()) {
    const auto [at, fresh] =
        newest.try_emplace({caches.op(read).process, caches.op(read).key}, read);
    if (caches.revision(at->second) > caches.revision(read)) {
      return caches.finding(kProperty, "non-monotonic-read", {at->second, read},
                            caches.read_text(read) + ", after " + caches.read_text(at->second));
    }
    at->second = read;
  }
  return valid(kProperty);
}

Report check_cache_reads_own_writes(const History& history, const CacheOptions& options) {
  constexpr std::string_view kProperty = "cache-reads-own-writes";
  const Caches caches(history, options);
  std::map<std::pair<std::int64_t, Text>, Index> written;
  std::size_t next = 0;
  for (Index i = 0; i < history.operations.size(); ++i) {
    const Operation& op = caches.op(i);
    if (Caches::is_change(op) && op.outcome == Outcome::kOk && op.revision) {
      written[{op.process, op.key}] = i;
    }
    if (next == caches.reads().size() || caches.reads()[next] != i) continue;
    ++next;
    const auto own = written.find({op.process, op.key});
    if (own == written.end() || caches.revision(own->second) <= caches.revision(i)) continue;
    return caches.finding(kProperty, "missed-own-write", {own->second, i},
                          caches.read_text(i) + ", although " + caches.who(own->second) +
                              " had made revision " + std::to_string(caches.revision(own->second)));
  }
  return valid(kProperty);
}

Report check_cache_is_prefix(const History& history, const CacheOptions& options) {
  constexpr std::string_view kProperty = "cache-is-prefix";
  const Caches caches(history, options);
  std::map<std::int64_t, Index> newest;  // By process: the read of the greatest revision.
  for (const Index read : caches.reads()) {
    if (const auto lost = caches.lost_write(read)) {
      return caches.finding(
          kProperty, "change-missed", {*lost, read},
          caches.read_text(read) + ", although no delete had followed " + caches.who(*lost));
    }
    const auto at = newest.find(caches.op(read).process);
    const std::int64_t reached = at == newest.end() ? 0 : caches.revision(at->second);
    const auto missed = caches.missed_change(read, reached, kNever);
    if (missed) {
      return caches.finding(kProperty, "change-missed", {*missed, at->second, read},
                            caches.read_text(read) + ", without revision " +
                                std::to_string(caches.revision(*missed)) + ", made by " +
                                caches.who(*missed) + ", although " + caches.read_text(at->second));
    }
    const bool is_newest = at == newest.end() || caches.revision(read) > reached;
    if (is_newest && !caches.saw_own_change(read)) newest[caches.op(read).process] = read;
  }
  return valid(kProperty);
}

Report check_cache_bounded_staleness(const History& history, const CacheOptions& options) {
  constexpr std::string_view kProperty = "cache-bounded-staleness";
  if (options.staleness_bound_ns < 0) return valid(kProperty);
  const Caches caches(history, options);
  for (const Index read : caches.reads()) {
    const std::int64_t called = caches.op(read).invoked_at;
    if (called < options.connected_from + options.staleness_bound_ns) continue;
    const auto missed =
        caches.missed_change(read, kAnyRevision, called - options.staleness_bound_ns);
    if (!missed) continue;
    const TimeText time{caches.op(*missed).returned_at, called};
    return caches.finding(kProperty, "stale-for-too-long", {*missed, read},
                          caches.read_text(read) + ", although " + caches.who(*missed) +
                              " had returned at " + time(caches.op(*missed).returned_at) +
                              " with revision " + std::to_string(caches.revision(*missed)));
  }
  return valid(kProperty);
}

Report check_cache_convergence(const History& history, const CacheOptions& options) {
  constexpr std::string_view kProperty = "cache-convergence";
  if (options.quiet_from == kNever) return valid(kProperty);
  const Caches caches(history, options);
  const std::int64_t bound = std::max<std::int64_t>(options.staleness_bound_ns, 0);
  for (const Index read : caches.reads()) {
    const std::int64_t called = caches.op(read).invoked_at;
    const KeyChanges& changes = caches.changes(caches.op(read).key);
    // A change of unknown outcome may be the last one, at any time.
    if (changes.answered.empty() || !changes.unknown.empty()) continue;
    const Index last = changes.answered.back();
    const bool settled =
        called >= options.quiet_from + bound && called > caches.op(last).returned_at + bound;
    if (!settled || Caches::value_after(caches.op(last)) == caches.op(read).results[0]) continue;
    return caches.finding(kProperty, "divergence", {last, read},
                          caches.read_text(read) +
                              " after all writes and faults had ended, but the last change was " +
                              caches.who(last));
  }
  return valid(kProperty);
}

std::vector<Report> check_caches(const History& history, const CacheOptions& options) {
  if (Caches(history, options).reads().empty()) return {};
  return {
      check_cache_no_invention(history, options),      check_cache_monotonic(history, options),
      check_cache_reads_own_writes(history, options),  check_cache_is_prefix(history, options),
      check_cache_bounded_staleness(history, options), check_cache_convergence(history, options)};
}

}  // namespace plumbline::checker::mvcc
