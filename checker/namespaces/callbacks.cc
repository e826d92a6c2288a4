#include <utility>

#include "checker/namespaces/checks.h"
#include "checker/namespaces/operations.h"

namespace plumbline::checker::namespaces {
namespace {

struct Subscriber {
  // By key, the last ones.
  std::map<std::string_view, const Operation*> callbacks;
  std::map<std::string_view, const Operation*> reads;

  // nullptr if there is none.
  const Operation* newer_callback(const Operation& read) const {
    const auto last = callbacks.find(read.key);
    if (last == callbacks.end()) return nullptr;
    return revision_of(*last->second) > revision_of(read) ? last->second : nullptr;
  }

  bool was_called_for(const Operation& read) const {
    const auto last = callbacks.find(read.key);
    if (last == callbacks.end()) return read.results[0].is_nil();
    return last->second->results[0] == read.results[0] || newer_callback(read) != nullptr;
  }
};

}  // namespace

Report check_callbacks(const History& history, const Bounds& bounds) {
  constexpr std::string_view kProperty = "cache-callbacks";
  std::map<std::string_view, Subscriber> subscribers;
  for (const Operation& op : history.operations) {
    if (!mvcc::is_cached(op, bounds.caches)) continue;
    std::string_view cache = op.server().view();
    if (!cache.ends_with(kCallbackSuffix)) {
      subscribers[cache].reads[op.key] = &op;
      const Operation* const newer = subscribers[cache].newer_callback(op);
      if (newer == nullptr) continue;
      return finding(history, kProperty, "non-monotonic-read", {newer, &op},
                     "a cache shows an older state than it has announced");
    }
    cache.remove_suffix(kCallbackSuffix.size());
    const Operation* const before = std::exchange(subscribers[cache].callbacks[op.key], &op);
    if (before == nullptr || revision_of(*before) < revision_of(op)) continue;
    return finding(history, kProperty, "watch-reorder", {before, &op},
                   "a callback has no higher revision than the one before it");
  }
  for (const auto& [cache, subscriber] : subscribers) {
    if (subscriber.callbacks.empty()) continue;
    for (const auto& [key, read] : subscriber.reads) {
      if (!is_settled(*read, 0, bounds) || subscriber.was_called_for(*read)) continue;
      return finding(history, kProperty, "watch-gap", {read},
                     "no callback has announced the final state of a key");
    }
  }
  return mvcc::valid(kProperty);
}

}  // namespace plumbline::checker::namespaces
