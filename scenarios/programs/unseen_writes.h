#pragma once

#include <cstdint>
#include <map>

#include "checker/history/history.h"
#include "scenarios/spec/scenario.h"

namespace plumbline::programs {

// The writes to one key that were called before the ending and acknowledged, but that no other
// operation has returned. A register has them only if none of its values was returned, because
// that value may have replaced the others.
struct UnseenWrites {
  std::uint64_t count = 0;
  std::int64_t first_offset = 0;  // in a log
  bool was_read_in_ending = false;
};

// By key, of sends and transactions. A log or a weak level of isolation may lag for any time, so
// such writes break no rule, but they may be lost.
std::map<checker::Value, UnseenWrites> find_unseen_writes(const scenarios::Scenario& scenario,
                                                          const checker::History& history);

}  // namespace plumbline::programs
