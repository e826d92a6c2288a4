#include "nodes/log/claim_chain.h"

#include <algorithm>

namespace plumbline::log {
namespace {

void continue_claim(Claim& sum, const Claim& later) {
  sum.next = later.next;
  sum.floor = later.floor;
  for (const auto& [group, row] : later.groups) sum.groups.insert_or_assign(group, row);
}

}  // namespace

void ClaimChain::add(Claim claim) {
  // A misplaced sector may repeat a claim.
  if (claim.next == last_.next && claim.floor == last_.floor) return;
  const bool has_all_groups = claim.floor == claim.next;
  covered_.emplace_back(has_all_groups ? RecordNumber() : claim.floor, claim.next);
  continue_claim(before_, last_);
  last_ = std::move(claim);
}

Claim ClaimChain::newest() const {
  Claim sum = before_;
  continue_claim(sum, last_);
  return sum;
}

bool ClaimChain::covers(RecordNumber first, RecordNumber end) const {
  for (const auto& [from, before] : covered_) {
    if (from <= first) first = std::max(first, before);
  }
  return first >= end;
}

}  // namespace plumbline::log
