// The registry's leader carries out splits, merges and moves.
//
// 1. The registry's log has the next step of each job before any group receives it.
// 2. The driver repeats the calls of placement::StepRun until the step has an ending.
// 3. It logs END_STEP, with which the registry updates its placements and plans the next step.
//
// The driver stores nothing. A new leader runs each open step from its beginning, perhaps while the
// former leader still runs it. That is safe because a repeated command has no effect.

#include "nodes/partition/driver.h"

#include <algorithm>
#include <utility>

#include "nodes/base/lower_case.h"
#include "nodes/base/marks.h"
#include "nodes/partition/placement/step_run.h"

namespace plumbline::partition {
namespace {

const trace::Probe kGivenUp{"partition.step_given_up", trace::Probe::Need::kOptional};

constexpr Duration kStepPause = milliseconds(2);
constexpr Duration kStepPauseMax = milliseconds(100);
constexpr Duration kMergeTimeMax = seconds(30);
constexpr Duration kMoveTimeMax = seconds(3600);
// In units of the patience.
constexpr int kMergePatience = 2;
constexpr int kMovePatience = 10;

std::string describe_ending(const mkv::Step& step, const mkv::Ending& ending) {
  std::string text = ending.kind() == mkv::Ending::DONE ? "has completed" : "has given up";
  text += " the step " + lower_case(mkv::Step::Kind_Name(step.kind())) + " of " +
          placement::name_of(step.shape());
  if (step.remove().node() != 0) text += " from node " + std::to_string(step.remove().node());
  if (step.add().node() != 0) text += " to node " + std::to_string(step.add().node());
  return text;
}

}  // namespace

void Driver::run(Yield& yield) {
  for (;;) {
    // An election changes nothing in the registry, so the wait has an end.
    const std::uint64_t seen = context_.registry().state().last_number();
    if (context_.parts->leads(kRegistryGroup)) {
      for (const mkv::Job& job : context_.registry().state().jobs()) {
        if (!running_.insert(job.step().number()).second) continue;
        context_.world.tasks.spawn("step", [this, step = job.step()](Yield& own) {
          carry_out(own, step);
          running_.erase(step.number());
        });
      }
      if (seen == 0) found_store(yield);
    }
    context_.registry_changed.wait(
        yield, context_.world, context_.after(context_.node.options().raft.election_timeout),
        [&] { return context_.registry().state().last_number() != seen; });
  }
}

void Driver::found_store(Yield& yield) {
  const Instant deadline = context_.after(context_.options.patience);
  // The registry of a new leader may look empty only because its log is not applied yet.
  if (!context_.catch_up(yield, kRegistryGroup, deadline) ||
      !context_.registry().placements().empty())
    return;
  mkv::Command command;
  command.set_kind(mkv::Command::BEGIN_JOB);
  context_.choose_replicas(*command.mutable_job() = founding_job(context_.options));
  const mkv::Reply reply = router_.send_to_registry(yield, std::move(command), deadline);
  if (reply.ending().kind() == mkv::Ending::INVALID)
    context_.world.tasks.halt("cannot create the store: " + reply.ending().detail());
}

// The link to a group's leader may be cut for good. So after a call without an answer, the next
// round goes by way of the next member.
std::vector<mkv::Reply> Driver::send(Yield& yield, std::vector<mkv::Call> calls, NodeId& via) {
  for (mkv::Call& call : calls) {
    // The group's leader cannot decide this, because its copy of the registry may lag.
    call.mutable_command()->set_links_binlogs(context_.has_protocol_2());
    if (call.node() == 0) call.set_via(via.value);
  }
  std::vector<mkv::Reply> replies = router_.send_all(yield, calls);
  const mkv::Reply::Fate fate = replies.front().fate();
  if (calls.front().node() == 0 && fate != mkv::Reply::DONE && fate != mkv::Reply::EXHAUSTED) {
    const auto members = context_.members();
    const auto next = members.upper_bound(via);
    via = (next == members.end() ? members.begin() : next)->first;
  }
  return replies;
}

void Driver::carry_out(Yield& yield, const mkv::Step& step) {
  const bool merges = step.kind() == mkv::Step::MERGE;
  const Duration patience = context_.options.patience * (merges ? kMergePatience : kMovePatience);
  const Instant latest = context_.after(merges ? kMergeTimeMax : kMoveTimeMax);
  Instant give_up_at = context_.after(patience);
  placement::StepRun run(step);
  NodeId via = context_.world.self;
  for (Duration pause = kStepPause; !run.ending();) {
    if (!context_.parts->leads(kRegistryGroup) ||
        context_.registry().find_step(step.number()) == nullptr)
      return;
    marks::may_stall(yield, "partition.step_round");
    const auto phase = run.phase();
    if (run.take(send(yield, run.calls(), via)))
      give_up_at = std::min(latest, context_.after(patience));
    // A timeout does not end the step, which may have taken effect. It only makes the run ask the
    // group to call a merge or a move off, and the group's log decides.
    if (context_.world.clock.now() >= give_up_at) run.give_up();
    if (marks::unusual("partition.give_up_early")) run.give_up();
    const bool may_end = step.kind() == mkv::Step::MOVE || context_.has_protocol_2();
    if (!run.ending() && may_end && context_.committed_members().is_lost(step.add()))
      run.lose_new_replica();
    const bool is_waiting = run.phase() == phase && !run.ending();
    if (is_waiting) context_.pause(yield, pause);
    pause = is_waiting ? std::min(pause * 2, kStepPauseMax) : kStepPause;
  }
  if (run.ending()->kind() == mkv::Ending::GIVEN_UP) context_.world.trace.reached(kGivenUp);
  context_.inform(describe_ending(step, *run.ending()));
  mkv::Command command;
  command.set_kind(mkv::Command::END_STEP);
  *command.mutable_ending() = *run.ending();
  // If this call is lost, the step stays open, and run() begins it again.
  router_.send_to_registry(yield, std::move(command), context_.after(context_.options.patience));
}

}  // namespace plumbline::partition
