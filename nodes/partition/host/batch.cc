// A batch applies commands to a copy of the replica's record, and collects their rows. It then
// commits both to the state store at once, with the replicas that a split begins or a merge ends.
// So after a crash, the rows match the applied index, and the log has the entries after it.

#include "nodes/partition/host/batch.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/marks.h"
#include "nodes/partition/host/reader.h"
#include "nodes/partition/pipeline/lineage.h"
#include "nodes/partition/pipeline/stages.h"
#include "nodes/partition/placement/shape.h"

namespace plumbline::partition {
namespace {

constexpr trace::Kind kReshaped{"partition.reshaped",
                                "group {a} applies step {b} (command {c}) as entry {d}"};
const trace::Probe kSplit{"partition.split", trace::Probe::Need::kOptional};
const trace::Probe kMerged{"partition.merged", trace::Probe::Need::kOptional};
const trace::Probe kLocksMoved{"partition.locks_moved", trace::Probe::Need::kOptional};
const trace::Probe kFrozen{"partition.frozen", trace::Probe::Need::kOptional};
const trace::Probe kMergeRefused{"partition.merge_refused", trace::Probe::Need::kOptional};
const trace::Probe kLateStep{"partition.step_repeated", trace::Probe::Need::kOptional};
const trace::Probe kPurged{"partition.purged", trace::Probe::Need::kOptional};
const trace::Probe kSwept{"partition.row_swept", trace::Probe::Need::kOptional};
const trace::Probe kVoted{"partition.voted", trace::Probe::Need::kOptional};
const trace::Probe kDecided{"partition.decided", trace::Probe::Need::kOptional};
const trace::Probe kAborted{"partition.abort_decided", trace::Probe::Need::kOptional};

// After this many writes, twice as many rows are examined for expiry.
constexpr std::size_t kSweepEvery = 64;
constexpr Duration kCommitAgainEvery = milliseconds(100);

void note_progress(trace::Sink& trace, const mkv::Command& command,
                   const pipeline::Effects& effects) {
  if (command.has_step() && !effects.reshaped) return trace.reached(kLateStep);
  if (effects.reply.fate() != mkv::Reply::DONE) return;
  const bool has_etag = effects.reply.response().etag() != 0;
  if (command.kind() == mkv::Command::PREPARE && has_etag) trace.reached(kVoted);
  if (command.kind() == mkv::Command::DECIDE) trace.reached(has_etag ? kDecided : kAborted);
  if (command.kind() == mkv::Command::FREEZE) trace.reached(kFrozen);
  if (command.kind() == mkv::Command::REFUSE) trace.reached(kMergeRefused);
  if (command.step().purge()) trace.reached(kPurged);
}

}  // namespace

std::optional<mkv::Command> decode_command(BytesView bytes) {
  mkv::Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
  const mkv::Command::Kind kind = command.kind();
  const bool needs_other =
      kind == mkv::Command::SPLIT || kind == mkv::Command::ABSORB || kind == mkv::Command::OPEN;
  const bool is_known = command.version() == pipeline::kCommandVersion &&
                        kind >= mkv::Command::TXN && kind <= mkv::Command::CLOSE;
  if (!is_known || (needs_other && command.step().others().empty())) return std::nullopt;
  return command;
}

Batch::Batch(Yield& yield, Parts& parts, std::shared_ptr<Part> part)
    : parts_(parts), part_(std::move(part)) {
  part_->changed.wait(yield, parts_.world(), Instant::never(), [this] { return !part_->busy; });
  part_->busy = true;
  record_ = *part_->record;
  written_ = part_->written;
}

Result<mkv::Reply> Batch::apply(Yield& yield, LogIndex index, const mkv::Command& command) {
  mkv::GroupState& state = *record_.mutable_state();
  const Parts::Ports& ports = parts_.ports();
  if (auto problem = pipeline::problem_of(command, ports.functions))
    return Error{Errc::kInvalid, *problem};
  const bool absorbs = pipeline::absorbs(state.shape(), command);
  // A replica that was removed may still receive entries, but its node lacks the source.
  if (absorbs && parts_.own_of(command.step().replicas()) == nullptr)
    parts_.end(GroupId(state.shape().group()));
  if (part_->has_ended()) return placement::make_reply(mkv::Reply::UNKNOWN);

  const auto source = absorbs ? parts_.find(GroupId(command.step().others(0).group())) : nullptr;
  if (absorbs && source == nullptr)
    return Error{Errc::kCorrupt, "the source of a merge is missing"};
  Result<pipeline::Rows> rows = pipeline::Rows();
  if (!pipeline::keys_to_read(command).empty() && pipeline::serves(state.shape(), command)) {
    // A command must see the earlier writes of its batch. Replicas cut the log into different
    // batches, and would otherwise decide a comparison differently.
    rows = read_rows(yield, *parts_.storage().view(), record_, command, writes_, &ports.functions);
    if (!rows) return rows.error();
  }
  // After a crash, entries may meet other writes that were not logged.
  const bool is_repeatable = !placement::is_unlogged(state.shape());
  pipeline::Effects effects = pipeline::apply(state, command, std::move(*rows), ports.functions,
                                              absorbs ? &source->state() : nullptr);
  if (is_repeatable)
    state.set_digest(
        hash_bytes(effects.reply.SerializeAsString(), combine(state.digest(), state.timestamp())));
  if (ports.on_apply) ports.on_apply(index, state, command, effects);
  note_progress(parts_.world().trace, command, effects);

  if (effects.change) write(*effects.change);
  if (command.renews_binlog() && effects.reply.fate() == mkv::Reply::DONE) drop_binlog();
  if (!effects.reshaped) {
    if (record_.merged_size() != state.merged_size()) deal_merged_binlogs(children_.size());
    return std::move(effects.reply);
  }
  const std::size_t first_child = children_.size();
  trace::Sink& trace = parts_.world().trace;
  trace.emit(kReshaped, state.shape().group(), command.step().number(), command.kind(),
             index.value);
  if (command.kind() == mkv::Command::SPLIT) split(command, std::move(effects.children));
  if (command.kind() == mkv::Command::CLOSE) close(command.step());
  if (absorbs) {
    trace.reached(kMerged);
    if (!source->state().ledger().prepared().empty()) trace.reached(kLocksMoved);
    add_extents(record_, *source->record, {});
    record_.mutable_merged()->MergeFrom(source->record->merged());
    add_merged_binlog(record_, source->shape().group(), source->record->binlog());
    absorbed_.emplace_back(source->shape().group());
  }
  deal_merged_binlogs(first_child);
  return std::move(effects.reply);
}

// Each goes to the record whose state lists it. The others become garbage.
void Batch::deal_merged_binlogs(std::size_t first_child) {
  std::map<std::uint32_t, std::uint64_t> numbers;  // by group
  for (const mkv::Record::Binlog& one : record_.merged()) numbers[one.group()] = one.number();
  const auto deal = [&numbers](mkv::Record& to) {
    to.clear_merged();
    for (const mkv::MergedBinlog& one : to.state().merged()) {
      add_merged_binlog(to, one.group(), numbers.at(one.group()));
      numbers.erase(one.group());
    }
  };
  deal(record_);
  for (std::size_t i = first_child; i < children_.size(); ++i) deal(children_[i].record);
  for (const auto& [group, number] : numbers) dropped_.push_back(span_of(number));
}

void Batch::write(const mkv::Change& change) {
  for (const mkv::Row& row : change.rows()) {
    writes_[row_key(record_, row.key())] =
        row.absent() ? std::nullopt : std::optional(encode_row(row));
    written_.add(row);
  }
  mkv::GroupState& state = *record_.mutable_state();
  const std::uint64_t length = pipeline::binlog_length(state.shape());
  if (length == 0 || state.shape().id() == 0) return state.set_dropped(change.position());
  writes_[change_key(record_.binlog(), change.position())] = change.SerializeAsString();
  if (change.position() - state.dropped() <= length) return;
  state.set_dropped(state.dropped() + 1);
  writes_[change_key(record_.binlog(), state.dropped())].reset();
}

// The parent's leader is running and is the first to know, so it stands for a single child. Several
// children are spread over the nodes.
void Batch::split(const mkv::Command& command, std::vector<mkv::GroupState> children) {
  trace::Sink& trace = parts_.world().trace;
  trace.reached(kSplit);
  const auto& founders = command.step().replicas();
  const mkv::Record whole = record_;
  record_.clear_extents();
  add_extents(record_, whole, placement::range_of(whole.state().shape()));
  const bool leads = parts_.leads(GroupId(whole.state().shape().group()));
  int turn = 0;
  for (mkv::GroupState& state : children) {
    if (!state.ledger().prepared().empty()) trace.reached(kLocksMoved);
    Child& child = children_.emplace_back();
    add_extents(child.record, whole, placement::range_of(state.shape()));
    *child.record.mutable_state() = std::move(state);
    *child.record.mutable_founders() = founders;
    child.campaigns = children.size() == 1
                          ? leads
                          : &founders[++turn % founders.size()] == parts_.own_of(founders);
  }
}

// Readers of the binlog may have seen changes that are lost now, so it begins anew.
void Batch::promote(const mkv::Step& step) {
  absorbed_.emplace_back(step.shape().group());
  mkv::Record& next = children_.emplace_back(Child{record_, true}).record;
  placement::reshape(*next.mutable_state()->mutable_shape(), mkv::Command::OPEN, step);
  pipeline::renew_binlog(*next.mutable_state(), step.number());
  dropped_.push_back(span_of(record_.binlog()));
  next.clear_founders();
  *next.add_founders() = step.add();
}

void Batch::drop_binlog() {
  dropped_.push_back(span_of(record_.binlog()));
  record_.set_binlog(parts_.storage().make_number());
}

void Batch::close(const mkv::Step& step) {
  drop_binlog();
  record_.mutable_state()->set_dropped(record_.state().position());
  // Later replicas must not change their timestamp at a restart.
  record_.mutable_state()->clear_reserved();
  if (!step.purge()) return;
  for (const mkv::Extent& extent : record_.extents()) dropped_.push_back(span_of(extent));
  set_extent(record_, parts_.storage().make_number());
}

// No command can see an expired row again, so each replica erases them at its own pace.
Status Batch::sweep(Yield& yield) {
  if (record_.state().has_expiry()) part_->unswept_writes += writes_.size();
  if (record_.state().has_expiry() && marks::unusual("partition.sweep_early"))
    part_->unswept_writes += kSweepEvery;
  if (part_->unswept_writes < kSweepEvery) return {};
  const auto rows = scan_rows(yield, *parts_.storage().view(), record_, {part_->swept_to, {}},
                              2 * part_->unswept_writes);
  if (!rows) return rows.error();
  for (const mkv::Row& row : *rows) {
    // try_emplace() keeps a new value that this batch has written to the key.
    if (pipeline::has_expired(row, record_.state().timestamp())) {
      writes_.try_emplace(row_key(record_, row.key()));
      written_.add(row);
      parts_.world().trace.reached(kSwept);
    }
  }
  part_->unswept_writes = rows->empty() ? 0 : part_->unswept_writes - rows->size() / 2;
  part_->swept_to = rows->empty() ? Bytes() : placement::key_after(rows->back().key());
  return {};
}

void Batch::publish() {
  parts_.storage().stage(std::move(writes_));
  parts_.update(*part_, record_);
  for (Span& span : dropped_) parts_.storage().drop(std::move(span));
  for (const GroupId source : absorbed_) parts_.dissolve(source);
  for (Child& child : children_) parts_.begin(std::move(child.record), child.campaigns);
}

Status Batch::commit(Yield& yield) {
  // On a full disk the caller repeats the commit, but children and sources are staged only once.
  if (!std::exchange(published_, true)) {
    if (Status swept = sweep(yield); !swept) return swept;
    if (!part_->has_ended()) publish();
  }
  marks::may_stall(yield, "partition.batch_staged");
  if (Status committed = parts_.storage().commit(yield); !committed) return committed;
  part_->written = written_;
  part_->busy = false;
  part_->changed.notify();
  return {};
}

void Batch::commit_or_halt(Yield& yield) {
  World& world = parts_.world();
  for (Status done = commit(yield); !done; done = commit(yield)) {
    if (done.error().code != Errc::kNoSpace) parts_.storage().halt(done.error());
    world.tasks.sleep_until(yield, world.clock.now() + kCommitAgainEvery);
  }
}

bool frees_space(BytesView bytes) {
  // decode_command() refuses the commands of the registry.
  mkv::Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return false;
  const auto adds_data = [](const mkv::Operation& one) {
    return one.kind() != mkv::Operation::REMOVE && one.kind() != mkv::Operation::GET;
  };
  // Steps and jobs have no operations. Nor has the end of a transaction, which releases its locks.
  return std::none_of(command.operations().begin(), command.operations().end(), adds_data);
}

}  // namespace plumbline::partition
