#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/machine/frozen_map.h"

namespace plumbline::machine {

// A sorted map whose state at one instant can be read piece by piece while it goes on changing.
//
// freeze() copies nothing. From then on the first change of a key that was not read yet keeps what
// the key held until it is; so the cost of a frozen state is what changes before its turn comes,
// not its size. A copy of the map is a map of its own, with the same frozen state.
template <class Key, class Value>
class FreezableMap {
 public:
  using Map = std::map<Key, Value, std::less<>>;

  const Map& now() const { return now_; }
  // To be written to; made when it is not there.
  Value& change(const Key& key) {
    keep(key);
    return now_[key];
  }
  bool erase(const Key& key) {
    keep(key);
    return now_.erase(key) != 0;
  }

  // REQUIRES: not frozen.
  void freeze() {
    PLUMB_ASSERT(!frozen_);
    frozen_.emplace();
  }
  void thaw() { frozen_.reset(); }
  // Shows the next pair of the frozen state to `visit`, in the order of keys; false when all were
  // shown. REQUIRES: frozen.
  template <class Visit>
  bool visit_next(const Visit& visit) {
    PLUMB_ASSERT(frozen_);
    return frozen_->visit_next(now_, visit);
  }
  // Old versions that are held for the frozen state.
  std::size_t kept() const { return frozen_ ? frozen_->kept() : 0; }

 private:
  void keep(const Key& key) {
    if (frozen_) frozen_->keep(now_, key);
  }

  Map now_;
  std::optional<FrozenMap<Key, Value>> frozen_;
};

}  // namespace plumbline::machine
