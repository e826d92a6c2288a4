#include "nodes/ring/hash_ring/witness.h"

#include <utility>

namespace plumbline::hash_ring {

void Past::add_start(Start start) {
  if (!starts.empty() && starts.back().token == start.token) return;
  starts.push_back(start);
  if (starts.size() > kStartsMax) starts.erase(starts.begin());
}

Moment Past::now(std::uint64_t writes) const {
  return starts.empty() ? Moment() : Moment{disk, starts.back().token, writes};
}

bool Past::lacks(const Moment& moment, std::uint64_t writes) const {
  // The view decides about other disks of the node.
  if (moment.start == 0 || moment.disk != disk) return false;
  std::uint64_t end = writes;
  for (auto start = starts.rbegin(); start != starts.rend(); ++start) {
    // A copy that was taken from a running node has the token, but not the later writes.
    if (start->token == moment.start) return moment.writes > end;
    end = start->writes;
  }
  // An unknown start came after this data was copied, unless it is too old to be in the list.
  const bool may_be_dropped = starts.size() >= kStartsMax && moment.writes <= end;
  return !may_be_dropped;
}

Witness::Witness(std::map<NodeId, Moment> seen) : seen_(std::move(seen)) {}

void Witness::watch(std::set<NodeId> nodes) {
  watched_ = std::move(nodes);
  std::erase_if(seen_, [this](const auto& one) { return !watched_.contains(one.first); });
}

Witness::Result Witness::receive(NodeId from, const Testimony& theirs, const Past& past,
                                 std::uint64_t writes) {
  const Moment known = seen_.contains(from) ? seen_.at(from) : Moment();
  const bool is_same_start = theirs.own.has_start_of(known);
  const bool is_checked = known.start == 0 || is_same_start || theirs.checked == known;
  const bool names_this_start = theirs.seen.has_start_of(past.now(writes));
  Exchange& exchange = exchanges_[from];
  // The sender has seen a durable moment of this node. If the data lacks that moment, it may also
  // lack writes that the node has acknowledged, and must not count in a quorum.
  exchange.denies = past.lacks(theirs.seen, writes);
  if (exchange.denies) {
    // A sender that has forgotten something too, or that contradicts itself, proves nothing.
    if (theirs.denies || (exchange.has_vouched && !names_this_start)) return {Verdict::kDiverged};
    return {is_checked ? Verdict::kForgotten : Verdict::kUnchecked};
  }
  const Moment checked = names_this_start ? Moment() : theirs.seen;
  Result result{.has_news = checked.start != 0 && checked != exchange.checked};
  exchange.checked = checked;
  // The remembered moment is the evidence against an old copy. A new start of the sender must not
  // replace it before the sender has compared it with its data.
  if (!is_checked || theirs.denies) return {Verdict::kUnchecked, result.has_news};
  exchange.has_vouched = exchange.has_vouched || (names_this_start && theirs.seen.start != 0);
  if (theirs.own.start == 0 || !watched_.contains(from)) return result;
  if (!is_same_start || theirs.own.writes > known.writes) seen_[from] = theirs.own;
  result.has_news = result.has_news || !is_same_start;
  result.has_new_disk = known.start != 0 && theirs.own.disk != known.disk;
  return result;
}

Testimony Witness::testify(NodeId to, const Moment& own) const {
  Testimony testimony{.own = own};
  if (const auto seen = seen_.find(to); seen != seen_.end()) testimony.seen = seen->second;
  if (const auto exchange = exchanges_.find(to); exchange != exchanges_.end()) {
    testimony.checked = exchange->second.checked;
    testimony.denies = exchange->second.denies;
  }
  return testimony;
}

}  // namespace plumbline::hash_ring
