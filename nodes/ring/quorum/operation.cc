#include "nodes/ring/quorum/operation.h"

#include <algorithm>
#include <utility>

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
  if (writes() && phase_ == Phase::kStore) return;
  phase_ = Phase::kAsk;
  copy_ = {};
}

std::vector<NodeId> Operation::silent() const {
  const bool asks = phase_ == Phase::kAsk;
  std::vector<NodeId> silent = plan_.readers.nodes;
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
  Copy joined = join(key_, copy_, copy, *merger_);
  if (joined != copy_) holders_.clear();
  if (joined == copy) holders_.push_back(owner);
  copy_ = std::move(joined);
}

void Operation::receive_copy(NodeId owner, const Copy& copy, HybridClock& clock, WallTime now) {
  if (phase_ != Phase::kAsk || !plan_.readers.has(owner) || is_among(owner, answered_)) return;
  answered_.push_back(owner);
  include(owner, copy);
  if (answered_.size() < plan_.readers.quorums.read) return;
  // The key was never written, or all owners have had its tombstone.
  if (!writes() && !copy_.version.node) return end(Outcome::kDone);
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
  const auto has_quorum = [&](const Owners& owners) {
    const std::size_t copies = owners.count([&](NodeId node) { return is_among(node, holders_); });
    return copies >= owners.quorums.write;
  };
  if (has_quorum(plan_.readers) && has_quorum(plan_.others)) end(Outcome::kDone);
}

void Operation::give_up() {
  if (phase_ == Phase::kEnded) return;
  const bool may_be_stored = writes() && phase_ != Phase::kAsk;
  end(may_be_stored ? Outcome::kUnknown : Outcome::kFailed);
}

void Operation::end(Outcome outcome) {
  phase_ = Phase::kEnded;
  outcome_ = outcome;
}

}  // namespace plumbline::quorum
