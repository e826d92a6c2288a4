// A write to one partition, at its leader.
//
// 1. Run the partition's stages, which may refuse the write or change its values.
// 2. Add the leader's time to the command, so that no replica needs its own clock to apply it.
// 3. Propose the command to the group. Under a policy without a log, apply it directly.
// 4. Wait for what the policy promises, and answer.

#include "nodes/partition/writer.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/base/why.h"
#include "nodes/partition/host/batch.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/attempts.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

// Of the policy MEMORY.
constexpr Duration kBackupEvery = seconds(1);
constexpr Duration kPollEvery = microseconds(500);
// Stages may make a request longer.
constexpr std::size_t kStagedBytesMax = 2 * pipeline::kRequestBytesMax;

// `is_full`: this node's own disk is.
mkv::Reply reply_of(replica::Reply ended, bool is_full) {
  using replica::Ended;
  mkv::Reply reply;
  switch (ended.how) {
    case Ended::kDone: reply.ParseFromString(*ended.answer.value); return reply;
    case Ended::kNotLeader:
    case Ended::kNotCommitted:
    case Ended::kTransferring: return make_reply(mkv::Reply::ELSEWHERE);
    case Ended::kInvalid: return make_reply(mkv::Reply::INVALID, std::move(ended.detail));
    case Ended::kOverloaded:
      return make_reply(mkv::Reply::EXHAUSTED,
                        because(why::kBacklog, "too many requests wait for the log; try again"));
    case Ended::kNoSpace:
      return make_reply(
          mkv::Reply::EXHAUSTED,
          because(why::kDiskFull, is_full ? "the leader's disk is full; free space there"
                                          : "a follower's disk is full, and no majority is left "
                                            "without it; `plumbctl status` names the node"));
    default: return make_reply(mkv::Reply::UNKNOWN);
  }
}

void refuse_all(std::vector<replica::Proposal> proposals, replica::Ended how) {
  for (replica::Proposal& one : proposals) one.done({.how = how});
}

// Returns the other writes.
std::vector<replica::Proposal> refuse_growing(std::vector<replica::Proposal> writes) {
  std::vector<replica::Proposal> growing;
  std::vector<replica::Proposal> others;
  for (replica::Proposal& one : writes)
    (frees_space(one.command.view()) ? others : growing).push_back(std::move(one));
  refuse_all(std::move(growing), replica::Ended::kNoSpace);
  return others;
}

}  // namespace

Writer::Place::Place(Writer& writer, GroupId group)
    : writer_(writer), group_(group), queue_(writer.queues_[group]) {
  ++queue_.places;
}

Writer::Place::~Place() {
  if (--queue_.places == 0 && !queue_.is_draining) writer_.queues_.erase(group_);
}

std::optional<mkv::Reply> Writer::Place::refusal() const {
  const std::size_t most = writer_.context_.options.queue_max;
  if (queue_.places <= most) return std::nullopt;
  return make_reply(mkv::Reply::EXHAUSTED,
                    "the partition has " + std::to_string(most) +
                        because(why::kQueueFull, " open requests; try again"));
}

mkv::Reply Writer::write(Yield& yield, GroupId group, mkv::Command command, Instant deadline) {
  if (auto refusal = wait_out_pause(yield, command, deadline)) return *refusal;
  const auto removes = [](const auto& one) { return one.kind() == mkv::Operation::REMOVE; };
  if (context_.node.is_full() && std::ranges::any_of(command.operations(), removes) &&
      !context_.parts->storage().wait_for_rewrite(yield, deadline)) {
    return reply_of({.how = replica::Ended::kNoSpace}, /*is_full=*/true);
  }
  const Place place(*this, group);
  Queue& queue = place.queue_;
  if (!context_.parts->leads(group) || queue.hand_overs.used() > 0)
    return make_reply(mkv::Reply::ELSEWHERE);
  // Decisions and steps pass a full queue, because requests in it may wait for them.
  mkv::Shape shape;
  if (command.kind() == mkv::Command::TXN || command.kind() == mkv::Command::PREPARE) {
    const std::shared_ptr<Part> part = context_.parts->find(group);
    if (part == nullptr || !pipeline::serves(part->shape(), command))
      return make_reply(mkv::Reply::ELSEWHERE);
    if (auto full = place.refusal()) return *full;
    shape = part->shape();
  }
  const Budget::Share open = queue.writes.take();
  // Stages may suspend. The ticket keeps a later write from overtaking this one meanwhile.
  const std::uint64_t ticket = queue.window.take_ticket();
  Staged staged{.status = run_stages(yield, shape, command),
                .is_logged = !placement::is_unlogged(shape)};
  marks::may_stall(yield, "partition.write_staged");
  command.set_version(pipeline::kCommandVersion);
  command.set_staged_for(shape.version());
  context_.set_time(group, command);
  command.set_follows_clock(context_.follows_clock(group));
  replica::Reply ended =
      replica::wait_for(yield, context_.world, deadline, [&](replica::Done done) {
        staged.proposal = {Blob(command.SerializeAsString()), std::move(done)};
        for (Staged& due : queue.window.arrive(ticket, std::move(staged)))
          enqueue(group, queue, std::move(due));
      });
  marks::may_stall(yield, "partition.write_applied");
  const LogIndex index = ended.index;
  mkv::Reply reply = reply_of(std::move(ended), context_.node.is_full());
  bool is_safe = true;
  if (reply.fate() == mkv::Reply::DONE) {
    if (command.has_step() || group == kRegistryGroup) announce_commit(group);
    if (shape.policy() == mkv::TWO_PHASE) is_safe = wait_for_votes(yield, group, index, deadline);
    // Without a log, a step that is applied again after a crash would meet other rows. After a
    // split, the parent may end before it applies anything again.
    const bool must_save =
        command.kind() == mkv::Command::SPLIT ||
        (command.has_step() && !placement::guarantee_of(reply.shape().policy()).replicated);
    if (must_save) is_safe = context_.save_once(yield, command, mkv::Call::EXECUTE, deadline);
  }
  // A command that was applied, but is not as safe as promised, has neither succeeded nor failed.
  return is_safe ? reply : make_reply(mkv::Reply::UNKNOWN);
}

void Writer::pause(const std::string& name, Instant end) { pauses_[name] = end; }

bool Writer::is_paused() {
  std::erase_if(pauses_, [&](const auto& one) { return one.second <= context_.world.clock.now(); });
  return !pauses_.empty();
}

std::optional<mkv::Reply> Writer::wait_out_pause(Yield& yield, const mkv::Command& command,
                                                 Instant deadline) {
  // A vote must not wait, because the backup waits for the transaction's locks in other groups.
  if (command.kind() == mkv::Command::PREPARE && is_paused()) return make_reply(mkv::TRY_AGAIN);
  for (Duration pause = kPollEvery; command.kind() == mkv::Command::TXN && is_paused();
       pause = pause + kPollEvery) {
    if (!context_.pause(yield, pause, deadline)) return make_reply(mkv::Reply::ELSEWHERE);
  }
  return std::nullopt;
}

Status Writer::run_stages(Yield& yield, const mkv::Shape& shape, mkv::Command& command) const {
  const auto stages = pipeline::make_stages(shape, context_.options.stage_kinds);
  if (!stages) return stages.error();
  for (const pipeline::Stage& stage : *stages) {
    for (mkv::Operation& operation : *command.mutable_operations()) {
      if (operation.kind() == mkv::Operation::GET) continue;
      const auto before = std::pair(operation.key(), operation.kind());
      if (Status passed = stage(yield, operation); !passed) return passed;
      // The request was routed and checked with these keys.
      if (before != std::pair(operation.key(), operation.kind()))
        return Error{Errc::kInvalid, "a stage has changed the key or the kind of a write"};
    }
    if (command.ByteSizeLong() <= kStagedBytesMax) continue;
    return Error{Errc::kInvalid, "the stages make the request longer than " +
                                     std::to_string(kStagedBytesMax) + " bytes; send fewer items"};
  }
  if (auto problem = pipeline::problem_of(command, context_.options.functions))
    return Error{Errc::kInvalid, *problem};
  return {};
}

// Commands that arrive in one turn of the event loop share a write and their messages.
void Writer::enqueue(GroupId group, Queue& queue, Staged staged) {
  if (!staged.status)
    return staged.proposal.done(
        {.how = replica::Ended::kInvalid, .detail = staged.status.error().detail});
  if (!staged.is_logged && queue.unlogged.size() >= context_.options.queue_max)
    return staged.proposal.done({.how = replica::Ended::kOverloaded});
  (staged.is_logged ? queue.logged : queue.unlogged).push_back(std::move(staged.proposal));
  if (std::exchange(queue.is_draining, true)) return;
  context_.world.tasks.spawn("drain",
                             [this, group, &queue](Yield& yield) { drain(yield, group, queue); });
}

void Writer::drain(Yield& yield, GroupId group, Queue& queue) {
  while (!queue.logged.empty() || !queue.unlogged.empty()) {
    if (replica::Group* const own = context_.node.group(group))
      own->propose(std::exchange(queue.logged, {}));
    refuse_all(std::exchange(queue.logged, {}), replica::Ended::kNotLeader);
    if (!queue.unlogged.empty()) apply_unlogged(yield, group, queue);
  }
  queue.is_draining = false;
  if (queue.places == 0) queues_.erase(group);
}

// The log still has the steps, so the replica must have applied all of it.
void Writer::apply_unlogged(Yield& yield, GroupId group, Queue& queue) {
  std::vector<replica::Proposal> writes = std::exchange(queue.unlogged, {});
  if (context_.node.is_full()) writes = refuse_growing(std::move(writes));
  if (writes.empty()) return;
  const bool is_current =
      context_.catch_up(yield, group, context_.after(context_.options.patience));
  const std::shared_ptr<Part> part = context_.parts->find(group);
  if (!is_current || part == nullptr)
    return refuse_all(std::move(writes), replica::Ended::kNotLeader);
  Batch batch(yield, *context_.parts, part);
  // The partition may have been removed while the writes waited. Then only its log may change it.
  if (!placement::is_unlogged(batch.record().state().shape())) {
    batch.commit_or_halt(yield);
    return refuse_all(std::move(writes), replica::Ended::kNotLeader);
  }
  std::vector<Bytes> answers;
  for (const replica::Proposal& one : writes) {
    const Result<mkv::Reply> reply =
        batch.apply(yield, LogIndex(), *decode_command(one.command.view()));
    if (!reply) return context_.parts->storage().halt(reply.error());
    answers.push_back(reply->SerializeAsString());
  }
  // Timestamps of writes that a restart loses must not be given again.
  mkv::GroupState& state = *batch.record().mutable_state();
  const bool may_lose =
      state.shape().id() != 0 && !placement::guarantee_of(state.shape().policy()).survives_restart;
  queue.is_saving = !may_lose || state.timestamp() > state.reserved();
  if (may_lose && queue.is_saving)
    state.set_reserved(state.timestamp() + kBackupEvery.ns / microseconds(1).ns);
  batch.commit_or_halt(yield);
  // No log has these writes. If the policy survives a restart, the answer must wait for the disk.
  if (queue.is_saving) {
    marks::may_stall(yield, "partition.write_unsaved");
    context_.save(yield, Instant::never());
    queue.is_saving = false;
  } else {
    back_up_soon();
  }
  for (std::size_t i = 0; i < writes.size(); ++i)
    writes[i].done({.answer = {.value = std::move(answers[i])}});
}

void Writer::back_up_soon() {
  if (std::exchange(backup_is_due_, true)) return;
  context_.world.tasks.call_at(context_.after(kBackupEvery), [this] {
    backup_is_due_ = false;
    context_.node.hosted()->save([] {});
  });
}

bool Writer::is_saving(GroupId group) const {
  const auto found = queues_.find(group);
  return found != queues_.end() && found->second.is_saving;
}

// A replica votes by syncing the entry. It leaves the in-sync set when it is silent for an election
// timeout, or needs a snapshot.
bool Writer::wait_for_votes(Yield& yield, GroupId group, LogIndex index, Instant deadline) const {
  for (Duration pause = kPollEvery; context_.parts->leads(group); pause = pause + kPollEvery) {
    const raft::Raft& core = *context_.node.group(group)->core();
    const auto is_missing = [&](const raft::Progress& peer) {
      const bool is_in_sync = !peer.silent && peer.pace != raft::Progress::Pace::kSnapshot &&
                              raft::is_voter(core.configuration(), peer.id);
      return is_in_sync && peer.match < index;
    };
    if (std::none_of(core.leading()->peers.begin(), core.leading()->peers.end(), is_missing))
      return true;
    if (!context_.pause(yield, pause, deadline)) break;
  }
  return false;
}

// Keys may be without service until the followers have applied a step.
void Writer::announce_commit(GroupId group) const {
  if (!context_.parts->leads(group)) return;
  replica::Group& own = *context_.node.group(group);
  for (const ReplicaId member : raft::members_of(own.core()->configuration())) {
    if (member != own.core()->self()) own.send_commit_index(member);
  }
}

void Writer::hand_over(Yield& yield, GroupId group, Instant deadline, ReplicaId to) {
  const Place place(*this, group);
  const Budget::Share open = place.queue_.hand_overs.take();
  while (place.queue_.writes.used() > 0 && context_.pause(yield, kPollEvery * 2, deadline)) {
  }
  if (context_.parts->leads(group))
    context_.node.group(group)->transfer_leadership(to, [](const replica::Reply&) {});
}

}  // namespace plumbline::partition
