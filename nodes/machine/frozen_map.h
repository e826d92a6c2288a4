#pragma once

#include <functional>
#include <map>
#include <optional>

namespace plumbline::machine {

// Reads a sorted map as it was when this was made, while the map goes on changing. It holds only
// the old values of keys that change before they are read.
template <class Key, class Value>
class FrozenMap {
 public:
  using Map = std::map<Key, Value, std::less<>>;

  // Must be called before each change of `now`.
  void keep(const Map& now, const Key& key) {
    if ((read_to_ && !(*read_to_ < key)) || kept_.contains(key)) return;
    const auto found = now.find(key);
    kept_.emplace(key, found == now.end() ? std::nullopt : std::optional<Value>(found->second));
  }

  // Passes the next pair to `visit`, in the order of the keys. Returns false if none is left.
  template <class Visit>
  bool visit_next(const Map& now, const Visit& visit) {
    for (;;) {
      const auto live = read_to_ ? now.upper_bound(*read_to_) : now.begin();
      if (kept_.empty() && live == now.end()) return false;
      if (kept_.empty() || (live != now.end() && live->first < kept_.begin()->first)) {
        read_to_ = live->first;
        visit(live->first, live->second);
        return true;
      }
      const auto then = kept_.extract(kept_.begin());
      read_to_ = then.key();
      if (!then.mapped()) continue;  // the key came later
      visit(then.key(), *then.mapped());
      return true;
    }
  }

  std::size_t kept() const { return kept_.size(); }

 private:
  std::optional<Key> read_to_;                // the last key that was read
  std::map<Key, std::optional<Value>> kept_;  // of later keys; none: the key was absent
};

}  // namespace plumbline::machine
