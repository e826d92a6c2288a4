#include "nodes/replica/node_log.h"

#include <utility>

#include "nodes/base/marks.h"
#include "nodes/log/spare.h"
#include "nodes/replica/lost_files.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kFull{"replica.disk_full", "refuses writes: its disk is full"};
constexpr trace::Kind kSpaceAgain{"replica.disk_has_space",
                                  "accepts writes again: its disk has space"};
const trace::Probe kFullProbe{"replica.disk_full", trace::Probe::Need::kOptional};

// After this time without work the log records that its last batch was synced
// (nodes/log/FORMAT.md).
constexpr Duration kSettleAfter = milliseconds(20);
constexpr std::uint64_t kRemovedPerFlush = 2;
// A new segment takes about four syncs. If each takes this long, flushes are large, and most of
// them would begin a segment. So a segment then has space for several flushes.
constexpr Duration kSlowSync = milliseconds(40);
constexpr std::int64_t kSyncsPerSegment = 4;
constexpr std::uint64_t kFlushesPerSegment = 16;
// Such a segment takes at most these parts of the free space, and of the limit of the log.
constexpr std::uint64_t kLongSegmentsInFree = 32;
constexpr std::uint64_t kLongSegmentsInLog = 4;
constexpr std::uint64_t kUsualPerLongSegment = 32;

// The log does not know that there may be no other member.
Error with_advice(Error error) {
  if (error.advice == AdviceAction::kReplace) error.advice = AdviceAction::kRepairFiles;
  return error;
}

}  // namespace

NodeLog::NodeLog(World& world, const log::Options& options, TakeNotice notice, Ports ports)
    : world_(world),
      options_(options),
      notice_(std::move(notice)),
      ports_(std::move(ports)),
      keeper_(world, options, keeper_ports()) {}

log::SpaceKeeper::Ports NodeLog::keeper_ports() {
  const auto free_space = [this] {
    if (told_full_ && !ports_.is_shortening()) ports_.stays_full();
    tell_space();
    ports_.shorten();
  };
  const auto keep_spare = [this](Yield& yield) {
    if (!is_on_disk()) return Status();
    return log::keep_spare(yield, world_.disk, directory_, options_.segment_bytes);
  };
  return {.state_bytes = [this] { return ports_.snapshot_bytes(); },
          .free_space = free_space,
          .is_freeing = [this] { return ports_.is_shortening(); },
          .reserved = keep_spare};
}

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
  keeper_.note_failure();
  tell_space();
  world_.tasks.sleep_until(yield, world_.clock.now() + log::Space::kMeasureEvery);
}

void NodeLog::start() {
  world_.tasks.spawn("sync", [this](Yield& yield) { run(yield); });
}

void NodeLog::append(const log::Record& record) {
  if (record.kind == log::RecordKind::kBase) base_written_ = true;
  if (record.doubt_until) doubt_appended_ = true;
  appended_ = true;
  if (backlog_bytes_ != 0) backlog_bytes_ += record.payload.size();
  keeper_.note_appended(record.payload.size());
  log_->append(record);
}

// The mark allows for one segment of new entries, but many more can pile up during a slow flush.
// None of their space is free again before all of them are in the log and in the state.
bool NodeLog::backlog_exceeds_space() const {
  return space().has_used_up_room() && bytes_buffered() > options_.segment_bytes;
}

void NodeLog::want_space() {
  if (is_full()) ports_.stays_full();
  keeper_.note_failure();
  to_sync_.set();
}

void NodeLog::note_new_state() {
  keeper_.note_new_state();
  to_sync_.set();
}

void NodeLog::wait_for_space(log::SpaceClaim& waiting) {
  if (!waiting) waiting = keeper_.wait();
  want_space();
}

log::SpaceClaim NodeLog::borrow_reserve() {
  want_space();
  return keeper_.claim(space().mark());
}

std::optional<log::SpaceClaim> NodeLog::admit(Yield& yield, std::uint64_t bytes) {
  const std::uint64_t free = world_.disk.free_bytes(yield);
  const bool was_refused = space().wanted_bytes(world_.clock.now()) != 0;
  std::optional<log::SpaceClaim> claim = keeper_.admit(free, bytes);
  if (is_full()) to_sync_.set();
  if (!claim && !was_refused && notice_) {
    notice_({Notice::Level::kWarning, "has no space for the leader's snapshot: it needs " +
                                          std::to_string((bytes >> 20) + 1) + " MiB, and has " +
                                          std::to_string(space().room_for_snapshot(free) >> 20) +
                                          " MiB"});
  }
  return claim;
}

void NodeLog::note_peer(NodeId peer, bool is_full) {
  if (is_full) {
    full_peers_.insert(peer);
  } else {
    full_peers_.erase(peer);
  }
}

void NodeLog::note_peers_log(NodeId peer, bool waits) {
  if (waits) {
    waiting_peers_.insert(peer);
  } else {
    waiting_peers_.erase(peer);
  }
}

void NodeLog::run(Yield& yield) {
  for (;;) {
    if (const Status kept = keeper_.check(yield, *log_); !kept) {
      return world_.tasks.halt("cannot reserve disk space for the log: " + kept.error().message());
    }
    tell_space();
    const Instant idle =
        world_.clock.now() + (is_full() ? log::Space::kMeasureEvery : kSettleAfter);
    const bool work = to_sync_.wait_until(yield, world_.tasks, idle);
    ports_.flush_begins();
    to_sync_.clear();
    const Status done = work ? flush(yield) : log_->settle(yield);
    if (!done) return world_.tasks.halt("cannot write the log: " + done.error().message());
    if (work) {
      ports_.flushed();
    } else if (!is_full()) {
      to_sync_.wait(yield);
    }
  }
}

Status NodeLog::write_buffered(Yield& yield) {
  std::uint64_t segment_bytes = 0;
  if (is_disk_slow_ && !is_full()) {
    segment_bytes = std::min({kFlushesPerSegment * bytes_buffered(),
                              world_.disk.free_bytes(yield) / kLongSegmentsInFree,
                              kUsualPerLongSegment * options_.segment_bytes});
    // A leader refuses commands at seven eighths of the limit.
    const std::uint64_t accepted = bytes_max_ - bytes_max_ / 8;
    const std::uint64_t left = accepted - std::min(accepted, bytes() + options_.segment_bytes);
    if (bytes_max_ != 0)
      segment_bytes = std::min({segment_bytes, bytes_max_ / kLongSegmentsInLog, left});
  }
  log_->lengthen_segments(segment_bytes);
  const Instant began = world_.clock.now();
  const std::uint64_t created = segments_created();
  Status done = log_->flush(yield);
  const auto segments = static_cast<std::int64_t>(segments_created() - created);
  is_disk_slow_ = world_.clock.now() - began >= kSlowSync * (1 + kSyncsPerSegment * segments);
  return done;
}

// Once a base is durable, the segments before it can go.
Status NodeLog::flush(Yield& yield) {
  const std::uint64_t created = segments_created();
  bool base = std::exchange(base_written_, false);
  Status done = write_buffered(yield);
  if (!done && base) base_written_ = true;  // it may lie behind the entries that found no space
  for (log::SpaceClaim waiting; !done && log_->is_full();) {
    if (!waiting) waiting = keeper_.wait();
    backlog_bytes_ = backlog_bytes();
    if (const Status waited = make_room_for_flush(yield); !waited) return waited;
    base = std::exchange(base_written_, false) || base;
    // The log itself may have used up the reserve. Without a place for the base, it stays full.
    if (base && space().has_grown(segments_created())) {
      if (Status offered = log::offer_spare(yield, world_.disk, directory_); !offered)
        return offered;
    }
    done = write_buffered(yield);
  }
  backlog_bytes_ = 0;
  if (!done || !base) return done;
  marks::may_stall(yield, "log.base_durable");
  // Each removal takes a sync, so the flushes that wait get their turns in between.
  const std::uint64_t most =
      is_full() ? UINT64_MAX : kRemovedPerFlush + segments_created() - created;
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
Status NodeLog::make_room_for_flush(Yield& yield) {
  if (const Status freed = keeper_.note_log_failure(yield, *log_); !freed) return freed;
  const Result<std::uint64_t> removed = log_->compact(yield);
  if (!removed) return removed.error();
  if (*removed > 0) return {};
  do {
    world_.tasks.sleep_until(yield, world_.clock.now() + log::Space::kMeasureEvery);
  } while (keeper_.must_wait_for_store(yield) && !base_written_);
  return {};
}

void NodeLog::tell_space() {
  if (std::exchange(told_full_, is_full()) == is_full()) return;
  if (is_full()) world_.trace.reached(kFullProbe);
  const trace::Kind& news = is_full() ? kFull : kSpaceAgain;
  world_.trace.emit(news);
  if (notice_) notice_({is_full() ? Notice::Level::kWarning : Notice::Level::kInfo, news.text});
}

}  // namespace plumbline::replica
