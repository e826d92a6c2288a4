#pragma once

#include "checker/maelstrom/unseen_writes.h"
#include "scenarios/programs/checks.h"

namespace plumbline::programs {

using checker::UnseenWrites;

inline checker::UnseenByKey find_unseen_writes(const scenarios::Scenario& scenario,
                                               const checker::History& history) {
  return checker::find_unseen_writes(history, ending_of(scenario));
}

}  // namespace plumbline::programs
