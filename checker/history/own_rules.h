#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "checker/history/history.h"

namespace plumbline::checker {

// What a user's service does when it gets one operation at a time. A history is valid if it is
// linearizable with respect to this model.
struct OwnModel {
  std::string name;
  Value initial = {};
  // Applies the operation to `state`, and returns the results that the service must give. It may
  // depend on nothing but the state and the operation's name, process, key, arguments and results.
  // Where several answers are right, it returns the operation's results if they are among them. An
  // operation of unknown outcome has no results; one that failed is never passed.
  std::function<std::vector<Value>(Value& state, const Operation& operation)> step;
  // Each key has a state of its own. Otherwise there is one state for the whole history.
  bool per_key = true;
};

// What a user's check found wrong.
struct Objection {
  std::string sentence;
  std::vector<std::uint64_t> witness = {};  // The operations that show it, by index.
};

// A user's rule about a whole history.
struct OwnCheck {
  std::string name;
  std::function<std::optional<Objection>(const History&)> violation;
};

}  // namespace plumbline::checker
