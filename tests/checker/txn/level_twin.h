#pragma once

#include <string_view>
#include <vector>

#include "checker/history/history.h"

namespace plumbline::checker {

// A reference for all isolation levels: tries every order of the versions of each key and looks for
// the cycles that a level forbids in the complete graph. For small histories in which each value is
// written once per key.
class LevelTwin {
 public:
  explicit LevelTwin(const History& history, const Value& initial = {});

  // Whether some order satisfies the level, a name of checked_txn_levels().
  bool allows(std::string_view level) const;

 private:
  std::vector<std::string_view> allowed_;
};

}  // namespace plumbline::checker
