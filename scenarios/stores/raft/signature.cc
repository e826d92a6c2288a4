#include "scenarios/stores/raft/signature.h"

#include <algorithm>
#include <tuple>

#include "nodes/base/hash.h"

namespace plumbline::scenarios {
namespace {

enum class LogRelation { kAgrees, kLags, kNeedsSnapshot, kDiffers };
enum class Vote { kNone, kSelf, kOther };
enum class ChangePhase { kNone, kLearners, kUncommitted, kJoint };

// REQUIRES: no log is more up to date than that of `best`.
LogRelation relate_logs(const raft::Raft& core, const raft::Raft& best) {
  const LogIndex last = core.last_index();
  if (last > best.last_index()) return LogRelation::kDiffers;
  if (last < best.base().index) return LogRelation::kNeedsSnapshot;
  if (best.term_at(last) != core.term_at(last)) return LogRelation::kDiffers;
  return last == best.last_index() ? LogRelation::kAgrees : LogRelation::kLags;
}

Vote vote_of(const raft::Raft& core) {
  if (!core.voted_for()) return Vote::kNone;
  return core.voted_for() == core.self() ? Vote::kSelf : Vote::kOther;
}

ChangePhase change_phase_of(const raft::Raft& core) {
  if (core.configuration().joint()) return ChangePhase::kJoint;
  if (core.configuration_index() > core.commit()) return ChangePhase::kUncommitted;
  return core.configuration().learners.empty() ? ChangePhase::kNone : ChangePhase::kLearners;
}

}  // namespace

std::uint64_t signature_of(const std::vector<const raft::Raft*>& cores) {
  if (cores.empty()) return 0;
  const auto recency = [](const raft::Raft* core) {
    return std::tuple(core->term_at(core->last_index()), core->last_index(), core->base().index);
  };
  const raft::Raft* best = cores.front();
  Term term;
  LogIndex commit;
  for (const raft::Raft* core : cores) {
    if (recency(core) > recency(best)) best = core;
    term = std::max(term, core->term());
    commit = std::max(commit, core->commit());
  }
  // The group as a whole: all is committed; the latest term has an entry; it has committed one.
  std::uint64_t sum = mix(
      1 + (commit == best->last_index() ? 2U : 0U) +
      (best->term_at(best->last_index()) == term ? 4U : 0U) +
      (commit >= best->base().index && commit <= best->last_index() && best->term_at(commit) == term
           ? 8U
           : 0U));
  for (const raft::Raft* core : cores) {
    std::uint64_t one = mix(1 + static_cast<std::uint64_t>(core->role()));
    one = combine(one, std::min<std::uint64_t>(term.value - core->term().value, 2));
    one = combine(one, static_cast<std::uint64_t>(vote_of(*core)));
    one = combine(one, static_cast<std::uint64_t>(relate_logs(*core, *best)));
    one = combine(one, static_cast<std::uint64_t>(change_phase_of(*core)));
    // A sum does not depend on the order.
    sum += combine(one, core->in_doubt() ? 1 : 0);
  }
  return sum;
}

}  // namespace plumbline::scenarios
