// A split is one entry in the log of one group. A merge needs two logs to agree, and both groups
// have their replicas on the same nodes for it.
//
// 1. Check: each node has both replicas, with all their earlier steps applied.
// 2. Freeze: the source logs that it serves no more.
// 3. Confirm: each node has the frozen source on its disk.
// 4. Absorb: the target logs the merge, and each of its replicas takes over the source beside it.
//
// To give up, the target logs REFUSE, and then the source logs THAW. ABSORB and REFUSE have the
// same step number, so the first of them in the target's log decides.

#include "nodes/partition/placement/step_run.h"

#include <algorithm>
#include <utility>

#include "nodes/base/why.h"

namespace plumbline::placement {
namespace {

bool is_done(const mkv::Reply& reply) { return reply.fate() == mkv::Reply::DONE; }

}  // namespace

StepRun::StepRun(mkv::Step step) : step_(std::move(step)) {
  if (step_.kind() == mkv::Step::MOVE) phase_ = Phase::kMove;
  if (step_.kind() == mkv::Step::MERGE) phase_ = Phase::kCheck;
}

mkv::Call StepRun::to_group(const mkv::Shape& group, mkv::Command::Kind kind) const {
  mkv::Call call = to_node(0, mkv::Call::EXECUTE);
  call.set_group(group.group());
  call.mutable_command()->set_kind(kind);
  return call;
}

// Node 0 is the leader of the step's group.
mkv::Call StepRun::to_node(std::uint32_t node, mkv::Call::Kind kind) const {
  mkv::Call call;
  call.set_kind(kind);
  call.set_node(node);
  call.set_group(step_.shape().group());
  *call.mutable_command()->mutable_step() = step_;
  return call;
}

std::vector<mkv::Call> StepRun::calls() const {
  std::vector<mkv::Call> calls;
  switch (phase_) {
    case Phase::kMove:
      calls.push_back(to_node(0, mkv::Call::MOVE));
      if (step_.has_add()) calls.push_back(to_node(step_.add().node(), mkv::Call::PING));
      return calls;
    case Phase::kCancel: return {to_node(0, mkv::Call::CANCEL_MOVE)};
    case Phase::kCheck:
    case Phase::kConfirm:
      for (const mkv::Replica& replica : step_.replicas()) {
        calls.push_back(to_node(
            replica.node(), phase_ == Phase::kCheck ? mkv::Call::IS_READY : mkv::Call::IS_FROZEN));
      }
      return calls;
    case Phase::kFreeze: return {to_group(step_.others(0), mkv::Command::FREEZE)};
    case Phase::kAbsorb: return {to_group(step_.shape(), mkv::Command::ABSORB)};
    case Phase::kRefuse: return {to_group(step_.shape(), mkv::Command::REFUSE)};
    case Phase::kThaw: return {to_group(step_.others(0), mkv::Command::THAW)};
    case Phase::kOnly: break;
  }
  switch (step_.kind()) {
    case mkv::Step::SPLIT: return {to_group(step_.shape(), mkv::Command::SPLIT)};
    case mkv::Step::OPEN: return {to_group(step_.shape(), mkv::Command::OPEN)};
    case mkv::Step::CLOSE: return {to_group(step_.shape(), mkv::Command::CLOSE)};
    default: return {to_node(step_.add().node(), mkv::Call::PROMOTE)};
  }
}

bool StepRun::take(const std::vector<mkv::Reply>& replies) {
  if (step_.kind() == mkv::Step::MERGE) return take_merge(replies);
  const mkv::Reply& first = replies.front();
  // A new replica may need long for its snapshot, so it is enough that its node answers.
  if (!is_done(first)) return is_done(replies.back()) && !first.is_stalled();
  end(first.ending().kind(), first.ending().detail());
  if (first.has_position()) *ending_->mutable_promoted() = first.position();
  return true;
}

bool StepRun::take_merge(const std::vector<mkv::Reply>& replies) {
  // Any replica of the target that has applied the decision shows it. With a later version, the
  // registry has ended this step already, and a THAW has no effect.
  for (const mkv::Reply& reply : replies) {
    const mkv::Shape& target = reply.shape();
    if (target.group() != step_.shape().group() || target.version() < step_.number()) continue;
    if (target.version() > step_.number() || target.end() == step_.others(0).end())
      end(mkv::Ending::DONE);
    phase_ = Phase::kThaw;
    return true;
  }
  // A majority is not enough. Each replica of the target absorbs the source on its own node, and
  // would diverge if that one lacked a write.
  if (!std::all_of(replies.begin(), replies.end(), is_done)) {
    // A replica that is still saving its state makes progress.
    const auto is_there = [](const mkv::Reply& one) {
      return is_done(one) || one.fate() == mkv::Reply::EXHAUSTED;
    };
    return (phase_ == Phase::kCheck || phase_ == Phase::kConfirm) &&
           std::all_of(replies.begin(), replies.end(), is_there);
  }
  switch (phase_) {
    case Phase::kCheck: phase_ = Phase::kFreeze; break;
    case Phase::kFreeze: phase_ = Phase::kConfirm; break;
    case Phase::kConfirm: phase_ = Phase::kAbsorb; break;
    default:
      end(mkv::Ending::GIVEN_UP, because(why::kNoMajority,
                                         "the merge was given up, because a replica did not answer "
                                         "in time; try again when all "
                                         "are running"));
  }
  return true;
}

void StepRun::give_up() {
  if (phase_ == Phase::kMove) phase_ = Phase::kCancel;
  // An ABSORB may be on its way. If the source thawed at once, two groups could serve its keys.
  if (step_.kind() == mkv::Step::MERGE && phase_ != Phase::kThaw) phase_ = Phase::kRefuse;
}

void StepRun::lose_new_replica() {
  if (step_.kind() != mkv::Step::PROMOTE) return give_up();
  end(mkv::Ending::GIVEN_UP, because(why::kNoMajority, "the change was given up, because node ") +
                                 std::to_string(step_.add().node()) + " has lost its disk");
}

void StepRun::end(mkv::Ending::Kind kind, std::string detail) {
  ending_.emplace();
  ending_->set_number(step_.number());
  ending_->set_kind(kind);
  ending_->set_detail(std::move(detail));
}

}  // namespace plumbline::placement
