#pragma once

#include <optional>
#include <string>

#include "nodes/base/ids.h"

namespace plumbline::cache {

struct Value {
  std::string text;
  std::string type;  // "string", "int" and so on, as the store has it

  friend bool operator==(const Value&, const Value&) = default;
};

// One key after a change.
struct Change {
  std::string key;
  std::optional<Value> value;  // none: the key was deleted
  Revision revision;

  friend bool operator==(const Change&, const Change&) = default;
};

// A change as it is announced to subscribers.
struct Update : Change {
  std::optional<Value> previous;
};

}  // namespace plumbline::cache
