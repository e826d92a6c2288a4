#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "checker/history/history.h"

// Acknowledged writes that reads have not returned. A log or a weak level of isolation may lag for
// any time, so such writes break no rule, but they may be lost. The ending of a run is what was
// called from `ending_from` on. REQUIRES: misfit_of_workload() finds nothing.
namespace plumbline::checker {

// Writes to one key that were called before the ending.
struct UnseenWrites {
  std::uint64_t count = 0;
  std::int64_t first_offset = 0;  // in a log
  bool was_read_in_ending = false;
};
using UnseenByKey = std::map<Value, UnseenWrites>;

// The sends and the writes of transactions that no other operation has returned. A register has
// them only if none of its values was returned, because that value may have replaced the others.
UnseenByKey find_unseen_writes(const History& history, std::int64_t ending_from);

// For each server: the writes at other servers that it has never returned, of the keys that it has
// read in the ending. A register has none if all servers end with the same value.
std::map<std::string, UnseenByKey> find_unshared_writes(const History& history,
                                                        std::int64_t ending_from);

// For each server: the acknowledged commits above the offset that it has listed last in the ending,
// except those that a commit of that offset may have replaced.
std::map<std::string, UnseenByKey> find_unlisted_commits(const History& history,
                                                         std::int64_t ending_from);

}  // namespace plumbline::checker
