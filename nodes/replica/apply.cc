// Applying, apart from appending: in batches, when the scheduler of the group calls for them.

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/assert.h"
#include "nodes/base/marks.h"
#include "nodes/replica/group.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kApplied{"replica.applied",
                               "applies entry {a} (term {b}): revision {c}, digest {d:x}"};
constexpr trace::Kind kTakenUp{"replica.snapshot_taken_up",
                               "replaces its state by the snapshot at entry {a}: revision {c}, "
                               "digest {d:x}; had applied entry {b}"};
const trace::Probe kOvertaken{"replica.snapshot_overtaken_while_loading",
                              trace::Probe::Need::kOptional};
// Beside its payload, what an entry costs in the log.
constexpr std::uint64_t kEntryOverhead = 72;
// A batch ends with the command that reaches this size. Its work on the event loop, and what it
// holds in memory, are then about those of one large command.
constexpr std::size_t kBatchBytes = 1 << 20;
// While the disk is too full to end a batch.
constexpr Duration kEndAgainEvery = milliseconds(100);

}  // namespace

// A machine with files receives only what is durable in this node's log. Otherwise it could hold
// committed entries, while a log that lost its end holds others in their places.
LogIndex Group::last_to_apply() const {
  if (identity_.is_being_written()) return applied_;
  const LogIndex last =
      machine_->durable() ? std::min(core_->commit(), core_->durable_index()) : core_->commit();
  return replay_.stops_at() ? std::min(last, replay_.stops_at()) : last;
}

// One for each entry of the next batch; empty if the entry is no command.
std::vector<Blob> Group::next_commands() const {
  std::vector<Blob> commands;
  const LogIndex end = std::min(last_to_apply(), applied_.plus(options_.apply_batch));
  std::size_t bytes = 0;
  for (LogIndex index = applied_.next(); index <= end && bytes < kBatchBytes;
       index = index.next()) {
    const raft::Entry& entry = core_->entry(index);
    bytes += entry.payload.size();
    commands.push_back(entry.kind == raft::EntryKind::kCommand ? entry.payload : Blob());
    if (index < end && marks::unusual("replica.short_batch")) break;
  }
  return commands;
}

// A machine with files of its own makes commands take effect at the end of the batch, so they are
// answered, and seen by reads, after that.
Status Group::apply_batch(Yield& yield) {
  const fiber::Lock lock(applying_, yield);
  // A leader's snapshot may have replaced the next entries while this fiber was suspended.
  if (applied_ < core_->base().index) return {};
  const bool at_once = !machine_->durable();
  std::vector<Applied> batch;
  LogIndex last = applied_;
  std::size_t most = options_.apply_batch;
  if (!at_once) {
    const std::vector<Blob> commands = next_commands();
    most = commands.size();
    machine_->expect(yield, commands);
  }
  std::size_t bytes = 0;
  for (std::uint32_t i = 0; i < most && (!at_once || last < last_to_apply()); ++i) {
    // While the last command was applied a leader's snapshot may have taken the place of the next.
    if (last < core_->base().index) break;
    last = last.next();
    Result<Applied> applied = apply(yield, last);
    if (!applied) return applied.error();
    bytes += applied->entry.payload.size();
    at_once ? publish(*applied) : batch.push_back(std::move(*applied));
    if (bytes >= kBatchBytes || machine_->is_batch_full()) break;
  }
  Status ended = end_batch(yield, last);
  // If the replica has ended meanwhile, its machine may have skipped or dropped these commands.
  if (has_stopped()) return ended;
  for (std::size_t i = 0; ended && i < batch.size(); ++i) publish(batch[i]);
  return ended;
}

Status Group::end_batch(Yield& yield, LogIndex last) {
  Status ended = machine_->end_batch(yield, last);
  for (log::SpaceClaim waiting; !ended && ended.error().code == Errc::kNoSpace;) {
    snapshots_.note_machine_lacks_space();
    log_.wait_for_space(waiting);
    world_.tasks.sleep_until(yield, world_.clock.now() + kEndAgainEvery);
    ended = machine_->end_batch(yield, last);
  }
  return ended;
}

Result<Applied> Group::apply(Yield& yield, LogIndex index) {
  PLUMB_ASSERT(index > applied_, describe());
  PLUMB_ASSERT(index <= core_->commit(), describe());
  PLUMB_ASSERT(!machine_->durable() || index <= core_->durable_index(), describe());
  Applied applied{.index = index, .entry = core_->entry(index)};
  const raft::GroupIdentity identity = raft::identity_in(applied.entry);
  if (identity && !is_final(identity_.origin.identity)) learn_identity(identity);
  if (applied.entry.kind == raft::EntryKind::kCommand) {
    auto answer = machine_->apply(yield, index, applied.entry.payload.view());
    if (!answer) {
      const Error& why = answer.error();
      return Error{why.code, "entry " + std::to_string(index.value) + ": " + why.detail,
                   why.by_system};
    }
    applied.answer = std::move(*answer);
  }
  applied.revision = machine_->revision();
  applied.digest = machine_->digest();
  return applied;
}

void Group::publish(const Applied& applied) {
  PLUMB_ASSERT(applied.index == applied_.next(), describe());
  const raft::Entry& entry = applied.entry;
  applied_ = applied.index;
  replay_.note_applied(applied_, entry.term);
  // The log has overtaken a snapshot whose sender may be gone. Its transfer would keep its claim of
  // disk space, and what it has unpacked, until the next one begins.
  SnapshotInbox* const inbox = snapshots_.inbox();
  if (inbox != nullptr && inbox->index() == applied_) inbox->partial_removed();
  lag_.note_applied(applied_, world_.clock.now());
  snapshots_.note_applied(entry.payload.size() + kEntryOverhead);
  world_.trace.emit(kApplied, applied.index.value, entry.term.value, applied.revision.value,
                    applied.digest);
  requests_.answer_proposal(applied);
  if (entry.kind != raft::EntryKind::kConfiguration) return;
  // A change is made when a configuration is committed that has no old voters beside it.
  const auto configuration = raft::decode_configuration(entry.payload.view());
  if (!configuration || configuration->joint()) return;
  forget_departed(*configuration);
  requests_.answer_changes(applied.index);
}

// The log begins after entries that were not applied here: a leader has sent a snapshot of them.
// False when this node is to stop.
bool Group::replace_machine(Yield& yield) {
  const raft::SnapshotMeta wanted = core_->snapshot();
  PLUMB_ASSERT(applied_ < wanted.index, describe());
  PLUMB_ASSERT(wanted.index <= core_->commit(), describe());
  auto machine = snapshots_.state_of(yield, {wanted.index, wanted.term});
  if (core_->snapshot() != wanted) {
    world_.trace.reached(kOvertaken);
    return true;
  }
  if (!machine) {
    world_.tasks.halt("cannot load the snapshot at entry " + std::to_string(wanted.index.value) +
                      ": " + machine.error().message());
    return false;
  }
  const LogIndex before = applied_;
  const auto former = std::exchange(machine_, std::move(*machine));
  machine_->begin();
  applied_ = wanted.index;
  replay_.note_applied(applied_, wanted.term);
  snapshots_.note_replaced();
  world_.trace.emit(kTakenUp, applied_.value, before.value, machine_->revision().value,
                    machine_->digest());
  // The answers to commands before that entry are not known here.
  requests_.abandon_proposals();
  // Without space, the next batch tries again.
  const Status done = machine_->supersede_former(yield);
  if (!done) snapshots_.keep_former(former);
  log_.note_new_state();
  if (done || done.error().code == Errc::kNoSpace) return true;
  world_.tasks.halt("cannot replace the state by a snapshot: " + done.error().message());
  return false;
}

Status Group::replace_state_in_engine(Yield& yield) {
  const fiber::Lock lock(applying_, yield);
  const LogIndex before = applied_;
  if (!replace_machine(yield)) return Errc::kInvalid;
  // Reads of later entries wait until the engine has the new state.
  const LogIndex loaded = std::exchange(applied_, before);
  Status ended = end_batch(yield, loaded);
  PLUMB_ASSERT(applied_ == before, describe());
  applied_ = loaded;
  return ended;
}

}  // namespace plumbline::replica
