#include "nodes/replica/node_log.h"

#include <utility>

#include "nodes/base/marks.h"
#include "nodes/log/spare.h"
#include "nodes/replica/lost_files.h"
#include "nodes/world/space.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kFull{"replica.disk_full", "refuses writes: its disk is full"};
constexpr trace::Kind kSpaceAgain{"replica.disk_has_space",
                                  "accepts writes again: its disk has space"};
const trace::Probe kFullProbe{"replica.disk_full", trace::Probe::Need::kOptional};

// After this time without work the log records that its last batch was synced
// (nodes/log/FORMAT.md).
constexpr Duration kSettleAfter = milliseconds(20);
constexpr Duration kAskForSpaceEvery = milliseconds(100);
// Deletes are accepted while this part of the reserve is free.
constexpr std::uint64_t kReservePerDeletes = 4;
constexpr std::uint64_t kRemovedPerFlush = 2;
// A new entry takes space in the log, whose segments may be half empty, and then in the state.
constexpr std::uint64_t kSpacePerByte = 3;

// The log does not know that there may be no other member.
Error with_advice(Error error) {
  if (error.advice == AdviceAction::kReplace) error.advice = AdviceAction::kRepairFiles;
  return error;
}

}  // namespace

NodeLog::NodeLog(World& world, const log::Options& options, TakeNotice notice, Ports ports)
    : world_(world), options_(options), notice_(std::move(notice)), ports_(std::move(ports)) {}

Result<log::Opened> NodeLog::open(Yield& yield, const std::string& directory,
                                  const std::function<log::Replay()>& replay) {
  directory_ = directory;
  for (bool has_offered = false;; has_offered = true) {
    auto opened = log::Log::open(yield, world_.disk, world_.trace, directory, options_, replay());
    if (opened) log_ = std::move(opened->log);
    if (!opened && opened.error().code != Errc::kNoSpace) return with_advice(opened.error());
    const Status offered =
        is_on_disk() ? log::offer_spare(yield, world_.disk, directory) : Status();
    if (!offered) return offered.error();
    if (opened) return opened;
    if (has_offered) wait_to_begin(yield);
  }
}

Status NodeLog::write_recovered(Yield& yield) {
  if (!appended_) return {};
  // A replica in doubt drops the entries that it cannot use. They may be the last copy, because
  // the same file may be missing on all members.
  while (doubt_appended_) {
    Status kept = copy_log_aside(yield, world_.disk, directory_);
    if (kept) break;
    if (kept.error().code != Errc::kNoSpace) return kept;
    wait_to_begin(yield);
  }
  Status written = log_->flush(yield);
  while (!written && log_->is_full()) {
    wait_to_begin(yield);
    written = log_->flush(yield);
  }
  return written;
}

void NodeLog::wait_to_begin(Yield& yield) {
  accept_no_writes();
  world_.tasks.sleep_until(yield, world_.clock.now() + kAskForSpaceEvery);
}

void NodeLog::start() {
  world_.tasks.spawn("sync", [this](Yield& yield) { run(yield); });
}

void NodeLog::append(const log::Record& record) {
  if (record.kind == log::RecordKind::kBase) base_written_ = true;
  if (record.doubt_until) doubt_appended_ = true;
  appended_ = true;
  if (backlog_bytes_ != 0) backlog_bytes_ += record.payload.size();
  room_ -= std::min<std::uint64_t>(room_, record.payload.size());
  log_->append(record);
}

// The mark allows for one segment of new entries, but many more can pile up during a slow flush.
// None of their space is free again before all of them are in the log and in the state.
bool NodeLog::backlog_exceeds_space() const {
  return room_ == 0 && bytes_buffered() > options_.segment_bytes;
}

void NodeLog::want_space() {
  if (full_) ports_.stays_full();
  has_some_space_ = false;
  space_wanted_ = true;
  to_sync_.set();
}

void NodeLog::note_peer(NodeId peer, bool is_full) {
  if (is_full) {
    full_peers_.insert(peer);
  } else {
    full_peers_.erase(peer);
  }
}

void NodeLog::run(Yield& yield) {
  for (;;) {
    if (const Status kept = keep_reserve(yield); !kept) {
      return world_.tasks.halt("cannot reserve disk space for the log: " + kept.error().message());
    }
    const Instant idle = world_.clock.now() + (full_ ? kAskForSpaceEvery : kSettleAfter);
    const bool work = to_sync_.wait_until(yield, world_.tasks, idle);
    ports_.flush_begins();
    to_sync_.clear();
    const Status done = work ? flush(yield) : log_->settle(yield);
    if (!done) return world_.tasks.halt("cannot write the log: " + done.error().message());
    if (work) {
      ports_.flushed();
    } else if (!full_) {
      to_sync_.wait(yield);
    }
  }
}

// Once a base is durable, the segments before it can go.
Status NodeLog::flush(Yield& yield) {
  const std::uint64_t created = segments_created();
  bool base = std::exchange(base_written_, false);
  Status done = log_->flush(yield);
  if (!done && base) base_written_ = true;  // it may lie behind the entries that found no space
  while (!done && log_->is_full()) {
    backlog_bytes_ = backlog_bytes();
    if (const Status waited = wait_for_space(yield); !waited) return waited;
    base = std::exchange(base_written_, false) || base;
    // The log itself may have used up the reserve. Without a place for the base, it stays full.
    if (base && segments_created() > segments_at_reserve_) {
      if (Status offered = log::offer_spare(yield, world_.disk, directory_); !offered)
        return offered;
    }
    done = log_->flush(yield);
  }
  backlog_bytes_ = 0;
  if (!done || !base) return done;
  marks::may_stall(yield, "log.base_durable");
  // Each removal takes a sync, so the flushes that wait get their turns in between.
  const std::uint64_t most = full_ ? UINT64_MAX : kRemovedPerFlush + segments_created() - created;
  const Result<std::uint64_t> removed = log_->compact(yield, most);
  if (!removed) return removed.error();
  if (*removed == most) {
    base_written_ = true;
    to_sync_.set();
  }
  return {};
}

// The log writes nothing while a snapshot is written: it would take the space that was given up for
// that. Meanwhile reads are served, and a leader's messages are received. But each base gets one
// attempt, because the snapshot may need the space that it frees.
Status NodeLog::wait_for_space(Yield& yield) {
  if (const Status freed = free_space(yield); !freed) return freed;
  const Result<std::uint64_t> removed = log_->compact(yield);
  if (!removed) return removed.error();
  if (*removed > 0) return {};
  do {
    world_.tasks.sleep_until(yield, world_.clock.now() + kAskForSpaceEvery);
  } while (ports_.is_shortening() && !base_written_);
  return {};
}

// Checked whenever a segment was created: until then the states cannot have grown by more than
// that.
Status NodeLog::keep_reserve(Yield& yield) {
  if (std::exchange(space_wanted_, false) && !full_) return free_space(yield);
  if (full_ && (ports_.is_shortening() || world_.clock.now() < ask_for_space_at_)) return {};
  const std::uint64_t segments = segments_created();
  if (!full_ && segments == segments_at_reserve_) return {};
  const Status kept = log_->reserve(yield, reserve_bytes());
  if (!kept && kept.error().code != Errc::kNoSpace) return kept;
  if (!kept) {
    ask_for_space_at_ = world_.clock.now() + kAskForSpaceEvery;
    // A delete that cannot be logged or applied would hold up all reads after it.
    has_some_space_ = world_.disk.free_bytes(yield) >= reserve_bytes() / kReservePerDeletes;
    if (!full_) return free_space(yield);
    ports_.stays_full();
    ports_.shorten();
    // One more segment, unless it could take the space of a snapshot.
    return has_some_space_ && !ports_.is_shortening() ? log_->release(yield) : Status();
  }
  const bool is_first = std::exchange(segments_at_reserve_, segments) == UINT64_MAX;
  has_some_space_ = false;
  if (is_on_disk()) {
    const std::uint64_t fitting = world_.disk.free_bytes(yield) / kSpacePerByte;
    room_ = fitting - std::min(fitting, bytes_buffered());
  }
  if (is_on_disk() && (is_first || full_)) {
    Status spare = log::keep_spare(yield, world_.disk, directory_, options_.segment_bytes);
    if (!spare) return spare;
  }
  if (std::exchange(full_, false)) {
    world_.trace.emit(kSpaceAgain);
    if (notice_) notice_({Notice::Level::kInfo, kSpaceAgain.text});
  }
  return {};
}

std::uint64_t NodeLog::reserve_bytes() {
  return space_mark(ports_.snapshot_bytes(), options_.segment_bytes);
}

// Gives up the reserve, and uses it to make the log shorter.
Status NodeLog::free_space(Yield& yield) {
  if (const Status released = log_->release(yield); !released) return released;
  accept_no_writes();
  ask_for_space_at_ = world_.clock.now() + kAskForSpaceEvery;
  ports_.shorten();
  return {};
}

void NodeLog::accept_no_writes() {
  if (std::exchange(full_, true)) {
    if (!ports_.is_shortening()) ports_.stays_full();
    return;
  }
  world_.trace.reached(kFullProbe);
  world_.trace.emit(kFull);
  if (notice_) notice_({Notice::Level::kWarning, kFull.text});
}

}  // namespace plumbline::replica
