// The atomic register of Attiya, Bar-Noy and Dolev ("Sharing Memory Robustly in Message-Passing
// Systems", JACM 1995), for many writers as in Lynch and Shvartsman (FTCS 1997). Here a version is
// a hybrid timestamp and not a counter, a Merger joins the copies, and the owners may change.

#include "nodes/ring/quorum/operation.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"

namespace plumbline::quorum {
namespace {

bool is_among(NodeId node, const std::vector<NodeId>& nodes) {
  return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

}  // namespace

// A read begins again, because its copy may come from a disk that no longer counts.
void Operation::follow(Plan plan) {
  if (phase_ == Phase::kEnded) return;
  plan_ = std::move(plan);
  answered_.clear();
  holders_.clear();
  // A read may have returned this write already. Under a second, later version, the value could
  // come back after another write has replaced it.
  if (writes() && phase_ == Phase::kStore) return;
  phase_ = Phase::kAsk;
  copy_ = {};
}

std::vector<NodeId> Operation::silent() const {
  const bool asks = phase_ == Phase::kAsk;
  std::vector<NodeId> silent = plan_.readers.nodes;
  // During a change, the other set of owners receives each copy, but is not asked for one.
  for (const NodeId node : plan_.others.nodes) {
    if (!asks && !plan_.readers.has(node)) silent.push_back(node);
  }
  std::erase_if(silent, [&](NodeId node) { return is_among(node, asks ? answered_ : holders_); });
  return silent;
}

void Operation::include(NodeId owner, const Copy& copy) {
  if (writes()) {
    copy_.version = std::max(copy_.version, copy.version);
    copy_.removed = std::max(copy_.removed, copy.removed);
    return;
  }
  // Any one answer may be stale, so the read joins all of them. An owner counts toward the write
  // quorum only if its own copy equals the result.
  Copy joined = join(key_, copy_, copy, *merger_);
  if (joined != copy_) holders_.clear();
  if (joined == copy) holders_.push_back(owner);
  copy_ = std::move(joined);
}

void Operation::receive_copy(NodeId owner, const Copy& copy, HybridClock& clock, WallTime now) {
  // Requests are repeated, so an owner may answer twice. It counts once.
  if (phase_ != Phase::kAsk || !plan_.readers.has(owner) || is_among(owner, answered_)) return;
  answered_.push_back(owner);
  PLUMB_ASSERT(answered_.size() <= plan_.readers.nodes.size());
  include(owner, copy);
  // Since R + W > N, R answers include one from the quorum of each completed write.
  if (answered_.size() < plan_.readers.quorums.read) return;
  // The key was never written, or all owners have had its tombstone.
  if (!writes() && !copy_.version.node) return end(Outcome::kDone);
  // A read stores too. Its copy may come from an unfinished write that only one owner has, and a
  // later read of other owners would then return the older value.
  phase_ = Phase::kStore;
  if (writes()) {
    copy_.version = clock.next(now, copy_.version);
    copy_.value = std::move(value_);
    if (!copy_.value) copy_.removed = copy_.version;
  }
  end_if_stored();
}

void Operation::receive_stored(NodeId owner) {
  if (phase_ == Phase::kAsk || is_among(owner, holders_)) return;
  holders_.push_back(owner);
  if (phase_ == Phase::kStore) end_if_stored();
}

void Operation::end_if_stored() {
  PLUMB_ASSERT(phase_ == Phase::kStore);
  const auto has_quorum = [&](const Owners& owners) {
    const std::size_t copies = owners.count([&](NodeId node) { return is_among(node, holders_); });
    return copies >= owners.quorums.write;
  };
  // During a change, a copy needs a quorum of the old owners and a quorum of the new owners. The
  // new ones may have copied this range already, and would otherwise lack it after the switch.
  if (has_quorum(plan_.readers) && has_quorum(plan_.others)) end(Outcome::kDone);
}

void Operation::give_up() {
  if (phase_ == Phase::kEnded) return;
  // A copy that was sent cannot be taken back: a read or a repair may spread it at any later time.
  // To report such a write as failed would be wrong.
  const bool may_be_stored = writes() && phase_ != Phase::kAsk;
  end(may_be_stored ? Outcome::kUnknown : Outcome::kFailed);
}

void Operation::end(Outcome outcome) {
  PLUMB_ASSERT(phase_ != Phase::kEnded, "an operation has one outcome");
  PLUMB_ASSERT(writes() || outcome != Outcome::kUnknown);
  phase_ = Phase::kEnded;
  outcome_ = outcome;
}

}  // namespace plumbline::quorum
