#pragma once

#include <utility>
#include <vector>

#include "nodes/log/claim.h"

namespace plumbline::log {

// Combines the claims of version 3, each about a few groups, to the two claims about all groups
// that version 2 would have written last.
class ClaimChain {
 public:
  // REQUIRES: claims come in the order of `next`. Some may be missing.
  void add(Claim claim);

  Claim newest() const;
  const Claim& before_newest() const { return before_; }
  // Whether claims have rows for the groups of all records from `first` on and before `end`.
  bool covers(RecordNumber first, RecordNumber end) const;

 private:
  Claim before_;
  Claim last_;
  std::vector<std::pair<RecordNumber, RecordNumber>> covered_;  // from, and before
};

}  // namespace plumbline::log
