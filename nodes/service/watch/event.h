#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>

#include "nodes/base/bytes.h"
#include "nodes/base/ids.h"
#include "nodes/base/key_range.h"

namespace plumbline::watch {

// One change of one key. All responses with this event share its bytes.
struct Event {
  Revision revision;
  bool deleted = false;
  Blob key;
  // The key after and before the change, as the store encodes it for clients.
  Blob value;
  Blob previous;  // empty: the key did not exist, its value is compacted, or is not wanted

  // In memory.
  std::size_t bytes() const { return 128 + key.size() + value.size() + previous.size(); }
  friend bool operator==(const Event&, const Event&) = default;
};

// A place in the order of all changes. `sub` counts the changes of one revision from 0.
struct Position {
  Revision revision;
  std::uint32_t sub = 0;

  friend auto operator<=>(const Position&, const Position&) = default;
};

// What a watcher wants to see.
struct Selection {
  KeyRange keys;
  bool puts = true;
  bool deletes = true;
  bool previous = false;  // values before the change

  bool selects(BytesView key, bool deleted) const {
    return (deleted ? deletes : puts) && keys.contains(key);
  }
  friend bool operator==(const Selection&, const Selection&) = default;
};

}  // namespace plumbline::watch
