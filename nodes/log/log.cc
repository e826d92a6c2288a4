#include "nodes/log/log.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"
#include "nodes/log/newest.h"
#include "nodes/log/segment.h"
#include "nodes/log/waiting.h"
#include "nodes/world/space.h"

namespace plumbline::log {
namespace {

constexpr trace::Kind kFlushed{"log.flushed",
                               "syncs {b} log records, starting with record {a}: {c} bytes"};
constexpr trace::Kind kSegmentMade{
    "log.segment_made", "creates a log segment of {b} bytes that starts with record {a}"};
constexpr trace::Kind kSegmentRemoved{
    "log.segment_removed", "removes the log segment that starts with record {a}: {b} bytes"};
constexpr trace::Kind kMended{"log.mended",
                              "replaces its damaged log by a new one that starts with record {a}"};
constexpr trace::Kind kFull{
    "log.full", "has no disk space for a new log segment; {a} bytes wait to be written"};
constexpr trace::Kind kReleased{"log.reserve_released",
                                "frees the {a} bytes that it reserves for a full disk"};
constexpr trace::Kind kFailed{"log.failed", "can no longer write its log (error code {a})"};

const trace::Probe kSegmentRolled{"log.segment_rolled"};
// Several records waited for the flush before theirs and share a sync.
const trace::Probe kGroupCommit{"log.group_commit"};
const trace::Probe kDamageMended{"log.damaged_log_rewritten", trace::Probe::Need::kOptional};
const trace::Probe kCompacted{"log.segment_removed", trace::Probe::Need::kOptional};
const trace::Probe kReserveUsed{"log.reserve_released", trace::Probe::Need::kOptional};
const trace::Probe kMadeRoom{"log.room_made_by_compacting", trace::Probe::Need::kOptional};
const trace::Probe kFoundFull{"log.no_room_for_segment", trace::Probe::Need::kOptional};

Bytes frames_of(const std::vector<Record>& records) {
  Bytes frames;
  for (const Record& record : records) append_frame(frames, record);
  return frames;
}

// What sealing carries from frame to frame.
struct Sealed {
  Groups& groups;
  SegmentUses& uses;
  RecordNumber next;
  std::uint32_t checksum = 0;
};

// Numbers, chains and seals frames that will lie at `at` of the segment.
void seal_all(char* frames, std::uint64_t bytes, const SegmentHeader& segment, std::uint64_t at,
              Sealed& sealed) {
  const RecordNumber floor = sealed.next;
  for (std::uint64_t done = 0; done < bytes; done += frame_bytes_at(frames + done)) {
    const Record record = record_at(frames + done);
    sealed.uses.note(record, sealed.groups[record.group]);
    sealed.checksum =
        seal_frame(frames + done, segment, {at + done, sealed.next, floor}, sealed.groups);
    sealed.next = sealed.next.next();
  }
}

std::uint64_t count_frames(const Bytes& frames) {
  std::uint64_t count = 0;
  for (std::uint64_t done = 0; done < frames.size(); ++count)
    done += frame_bytes_at(frames.data() + done);
  return count;
}

std::uint64_t longest_frame(const Bytes& frames) {
  std::uint64_t longest = 0;
  for (std::uint64_t done = 0; done < frames.size();) {
    const std::uint64_t bytes = frame_bytes_at(frames.data() + done);
    longest = std::max(longest, bytes);
    done += bytes;
  }
  return longest;
}

GroupId group_at(const char* frame) { return GroupId(load<std::uint32_t>(frame + kFrameGroupAt)); }

bool is_whole_log(const std::vector<Record>& entries, const GroupState& state) {
  return entries.front().index == state.base.index.next() && entries.back().index == state.end &&
         entries.back().term == state.end_term;
}

// Version 3: a segment has about 16 times the size of a long checkpoint, so that idle groups add
// little to each write.
std::uint64_t segment_bytes_for(std::uint64_t groups) {
  constexpr std::uint64_t kFewGroups = 64;
  constexpr std::uint64_t kSegmentBytesPerGroup = 4096;
  return groups <= kFewGroups ? 0 : groups * kSegmentBytesPerGroup;
}

// Version 3: claims get about a third of a segment, and at least the space for the first two.
std::uint32_t half_of_claims(std::uint64_t groups, std::uint64_t segment_bytes) {
  const std::uint64_t least = 2 * kClaimBytesMin;
  const std::uint64_t third = (std::max(segment_bytes, least) - least) / 3;
  const std::uint64_t all = std::max({least, third, chained_claim_bytes(groups) + kClaimBytesMin});
  return static_cast<std::uint32_t>(round_up(all / 2, kSectorBytes));
}

// The call changed nothing, and may be repeated (nodes/world/disk.h).
bool has_no_space(const Status& status) { return !status && status.error().code == Errc::kNoSpace; }

}  // namespace

Log::Log(Disk& disk, trace::Sink& trace, std::string directory, const Options& options)
    : disk_(disk), trace_(trace), directory_(std::move(directory)), options_(options) {}

Status Log::remove_segments(Yield& yield, const std::vector<std::string>& paths) {
  if (paths.empty()) return {};
  for (const std::string& path : paths) {
    if (Status status = disk_.remove(yield, path); !status) return status;
  }
  return disk_.sync_directory(yield, directory_);
}

void Log::append(const Record& record) {
  PLUMB_ASSERT(record.payload.size() <= options_.record_bytes_max);
  const bool hard_state = record.kind == RecordKind::kHardState;
  PLUMB_ASSERT(!hard_state || record.payload.empty());
  PLUMB_ASSERT(options_.many_groups || !record.replica);
  ++records_buffered_;
  if (options_.in_memory) return;
  if (hard_state && (record.doubt_until || record.ended)) doubtful_.erase(record.group);
  seen_.insert(record.group);
  append_frame(buffer_, record);
}

Status Log::flush(Yield& yield) {
  PLUMB_ASSERT(!flushing_);
  PLUMB_ASSERT(doubtful_.empty());
  if (failed_) return *failed_;
  if (records_buffered_ == 0 && !unwritten_) return {};
  flushing_ = true;
  // It stays full until a write succeeds, because others ask during each attempt.
  if (full_) buffer_ = order_for_space(buffer_);
  Bytes frames = std::exchange(buffer_, {});
  const std::uint64_t records = std::exchange(records_buffered_, 0);
  std::uint64_t done = 0;
  const Status status = options_.in_memory ? Status() : write_all(yield, frames, done);
  flushing_ = false;
  if (records_buffered_ > 1) trace_.reached(kGroupCommit);
  if (options_.in_memory) next_ = next_.plus(records);
  full_ = full_ && has_no_space(status);
  if (full_) return wait_for_space(status, frames.substr(done));
  return remember(status);
}

// What was not written goes back in front of what came meanwhile.
Status Log::wait_for_space(Status status, Bytes frames) {
  trace_.reached(kFoundFull);
  records_buffered_ += count_frames(frames);
  buffer_ = frames.append(buffer_);
  trace_.emit(kFull, bytes_buffered());
  return status;
}

Status Log::write_all(Yield& yield, Bytes& frames, std::uint64_t& done) {
  if (mending_) return mend(yield, frames, done);
  if (unwritten_) {
    const Batch batch = *std::exchange(unwritten_, std::nullopt);
    if (Status status = write_batch(yield, batch, batch.own_frames); !status) return status;
  }
  while (done < frames.size()) {
    char* rest = frames.data() + done;
    std::uint64_t bytes = fitting(rest, frames.size() - done);
    while (bytes == 0) {
      if (Status status = roll(yield, frame_bytes_at(rest)); !status) return status;
      trace_.reached(kSegmentRolled);
      bytes = fitting(rest, frames.size() - done);
    }
    done += bytes;
    const Batch batch = seal_batch(rest, bytes);
    if (Status status = write_batch(yield, batch, {rest, bytes}); !status) return status;
  }
  ++counters_.flushes;
  settled_ = false;
  return write_proof(yield);
}

// One batch: consecutive records that one sync makes durable, and the claim of what they come to.
// Their floor is the first one's number, for all before were synced before any byte of this batch
// was written.
Log::Batch Log::seal_batch(char* frames, std::uint64_t bytes) {
  const RecordNumber first = next_;
  Sealed sealed{groups_, uses_, first};
  seal_all(frames, bytes, segment_, at_, sealed);
  if (segment_.many_groups) {
    return {sealed.next, sealed.checksum, 0, chained_claim(sealed.next, {frames, bytes}), {}};
  }
  // In turns: the one that is not written now tells of the flush before.
  const int slot = 1 - claim_slot_;
  const Claim claim{sealed.next, first, groups_, at_, BytesView(frames, bytes)};
  return {sealed.next, sealed.checksum, slot, encode_claim(segment_, slot, claim), {}};
}

Bytes Log::chained_claim(RecordNumber next, BytesView frames) const {
  Claim claim{.next = next, .floor = next_};
  for (std::uint64_t done = 0; done < frames.size(); done += frame_bytes_at(&frames[done])) {
    const GroupId group = group_at(&frames[done]);
    claim.groups.try_emplace(group, groups_.at(group));
  }
  if (chained_claim_bytes(claim.groups.size(), frames.size()) <= kClaimBytesMin) {
    claim.copy_of = at_;
    claim.copy = frames;
  }
  return encode_claim(segment_, 0, claim);
}

Status Log::write_batch(Yield& yield, const Batch& batch, BytesView frames) {
  Status status = file_->write(yield, at_, frames);
  const std::uint64_t claim_at = segment_.many_groups ? claims_end_ : segment_.claim_at(batch.slot);
  if (status) status = file_->write(yield, claim_at, batch.claim);
  if (has_no_space(status)) {
    // The file system copies what is written again. The next flush repeats the same bytes, so that
    // no others are left in their place.
    full_ = true;
    unwritten_ = batch;
    unwritten_->own_frames = frames;
  }
  if (!status) return status;
  full_ = false;
  marks::may_stall(yield, "log.before_sync");
  // A failed sync is final. The kernel may have dropped the bytes and called them clean, so that a
  // second sync would succeed without them (Rebello and others, ATC 2020).
  if (Status synced = file_->sync(yield); !synced) return synced;
  const RecordNumber first = std::exchange(next_, batch.next);
  claim_slot_ = batch.slot;
  claims_end_ = claim_at + batch.claim.size();
  at_ = round_up(at_ + frames.size(), kSectorBytes);
  checksum_ = batch.checksum;
  counters_.records += next_.value - first.value;
  trace_.emit(kFlushed, first.value, next_.value - first.value, frames.size());
  return {};
}

// Not synced: it reaches the disk with the next sync, and no later than the process dies as long as
// power stays.
Status Log::write_proof(Yield& yield) {
  const Status written = file_->write(yield, kProofAt, encode_proof(segment_, next_));
  // The records are durable without it, and the next proof covers them too.
  return has_no_space(written) ? Status() : written;
}

// Until the new segment has its name the old ones are as they were, and so is their damage; from
// then on they mean nothing.
Status Log::mend(Yield& yield, const Bytes& frames, std::uint64_t& done) {
  std::vector<std::string> old;
  for (const SegmentUses::Use& use : uses_.all()) old.push_back(path_of(use.name));
  const RecordNumber first = next_;
  Status status = begin_segment(yield, frames_of(survivors_) + frames, 0, true);
  if (!status) return status;
  done = frames.size();
  mending_ = false;
  survivors_.clear();
  ++counters_.flushes;
  trace_.reached(kDamageMended);
  trace_.emit(kMended, first.value);
  return remove_segments(yield, old);
}

Status Log::settle(Yield& yield) {
  PLUMB_ASSERT(!flushing_);
  if (failed_) return *failed_;
  if (settled_) return {};
  flushing_ = true;
  Status status = file_->sync(yield);
  flushing_ = false;
  settled_ = status.ok();
  return remember(status);
}

// A base counts here only when its flush has returned: what it makes obsolete is still there until
// then (TiKV #11746). Each name is gone for good before the next one goes: the log that a crash
// leaves begins later, and has no gap.
Result<std::uint64_t> Log::compact(Yield& yield, std::uint64_t most) {
  PLUMB_ASSERT(!flushing_);
  if (failed_) return *failed_;
  if (mending_ || unwritten_) return std::uint64_t{0};
  const std::uint64_t count = std::min<std::uint64_t>(uses_.obsolete(groups_), most);
  const bool short_of_room = reserve_ == Reserve::kReleased || reserve_ == Reserve::kSpent;
  if (count > 0 && short_of_room) trace_.reached(kMadeRoom);
  flushing_ = true;
  Status status;
  std::uint64_t removed = 0;
  while (status && removed < count) {
    const SegmentUses::Use& use = uses_.all().front();
    trace_.reached(kCompacted);
    trace_.emit(kSegmentRemoved, use.name.first.value, use.bytes);
    status = remove_segments(yield, {path_of(use.name)});
    if (has_no_space(status)) break;
    uses_.drop_front();
    ++counters_.segments_removed;
    ++removed;
  }
  flushing_ = false;
  measure();
  if (!has_no_space(status) && !remember(status)) return status.error();
  return removed;
}

Status Log::reserve(Yield& yield, std::uint64_t bytes) {
  PLUMB_ASSERT(!flushing_);
  if (failed_) return *failed_;
  if (options_.in_memory || (reserve_ == Reserve::kKept && bytes <= reserve_bytes_)) return {};
  flushing_ = true;
  const std::uint64_t held = reserve_ == Reserve::kKept ? reserve_bytes_ : 0;
  Status made = check_space(yield, disk_, bytes - held);
  if (made) {
    made = make_reserve(yield, disk_, directory_, bytes);
  } else if (Status removed = remove_reserve(yield, disk_, directory_); !removed) {
    made = removed;
  }
  flushing_ = false;
  if (!made && made.error().code != Errc::kNoSpace) return remember(made);
  if (made) {
    reserve_ = Reserve::kKept;
    reserve_bytes_ = bytes;
  } else if (reserve_ == Reserve::kKept) {
    reserve_ = Reserve::kNone;
  }
  return made;
}

Status Log::release(Yield& yield) {
  PLUMB_ASSERT(!flushing_);
  if (failed_) return *failed_;
  const bool kept = reserve_ == Reserve::kKept;
  reserve_ = Reserve::kReleased;
  if (!kept) return {};
  trace_.reached(kReserveUsed);
  trace_.emit(kReleased, reserve_bytes_);
  flushing_ = true;
  const Status removed = remove_reserve(yield, disk_, directory_);
  flushing_ = false;
  if (!has_no_space(removed)) return remember(removed);
  reserve_ = Reserve::kKept;
  return {};
}

std::uint64_t Log::fitting(const char* frames, std::uint64_t bytes) const {
  if (segment_.many_groups != options_.many_groups) return 0;
  // A claim has a row for each group; in version 3 at most one for each frame, and perhaps a copy.
  std::uint64_t frames_max = UINT64_MAX;
  if (segment_.many_groups) {
    const std::uint64_t left = segment_.data_at() - claims_end_;
    frames_max = left < kClaimBytesMin ? 0 : (left - kClaimHeadBytes) / kLongRowBytes;
  } else if (seen_.size() > groups_in(segment_.claim_bytes)) {
    return 0;
  }
  const std::uint64_t room = segment_.segment_bytes - std::min(segment_.segment_bytes, at_);
  std::uint64_t taken = 0;
  for (; taken < bytes && frames_max > 0; --frames_max) {
    const std::uint64_t frame = frame_bytes_at(frames + taken);
    if (taken + frame > room || frame > frame_bytes(segment_.record_bytes_max)) break;
    taken += frame;
    if (taken < bytes && marks::unusual("log.split_batch")) break;
  }
  return taken;
}

// A segment begins with what all groups have come to, so that those before it can be removed.
Status Log::roll(Yield& yield, std::uint64_t first_frame_bytes) {
  std::vector<Record> checkpoint;
  for (const auto& [group, state] : groups_) append_checkpoint(checkpoint, state);
  // Not in a batch: if that were torn, its first entry would remove the later ones.
  for (const auto& [group, entries] : std::exchange(carried_, {})) {
    const auto state = groups_.find(group);
    if (state == groups_.end() || !is_whole_log(entries, state->second)) continue;
    checkpoint.insert(checkpoint.end(), entries.begin(), entries.end());
  }
  return begin_segment(yield, frames_of(checkpoint), first_frame_bytes, false);
}

SegmentHeader Log::next_header(const Bytes& opening, std::uint64_t room, bool restarts) const {
  const std::uint64_t salt =
      combine(combine(combine(segment_.salt, checksum_), next_.value),
              combine(options_.identity.cluster, options_.identity.node.value));
  const std::uint64_t longest =
      std::max<std::uint64_t>({options_.record_bytes_max, kStateBytes, longest_frame(opening)});
  SegmentHeader header{.identity = options_.identity,
                       .record_bytes_max = static_cast<std::uint32_t>(longest),
                       .first = next_,
                       .salt = salt,
                       .claim_bytes = static_cast<std::uint32_t>(claim_bytes_for(2 * seen_.size())),
                       .restarts = restarts,
                       .opening = count_frames(opening),
                       .many_groups = options_.many_groups};
  const bool is_short = reserve_ == Reserve::kReleased;
  std::uint64_t usual = options_.segment_bytes;
  if (!restarts && !is_short) usual = std::max(usual, long_segment_bytes_);
  if (header.many_groups) {
    if (!restarts && !is_short) usual = std::max(usual, segment_bytes_for(seen_.size()));
    header.claim_bytes = half_of_claims(seen_.size(), is_short ? usual / 4 : usual);
  }
  // However long the checkpoint, at least as much comes behind it. What restarts the log stands for
  // all of it, and the old one is still there: more than its length may be more than the disk has.
  const std::uint64_t opening_bytes = round_up(opening.size(), kSectorBytes);
  const std::uint64_t behind = restarts ? room : std::max(room, opening_bytes);
  const std::uint64_t needed = header.data_at() + opening_bytes + behind;
  // Some room for what little comes until there is a reserve again.
  std::uint64_t bytes = is_short ? needed + usual / 4 : std::max(usual, needed);
  // The spare file has only the usual size.
  if (needed <= usual) bytes = std::min(bytes, usual);
  header.segment_bytes = round_up(bytes, kSectorBytes);
  return header;
}

// REQUIRES: everything before next_ is synced; the segment's existence will say so.
Status Log::begin_segment(Yield& yield, Bytes opening, std::uint64_t room, bool restarts) {
  if (reserve_ == Reserve::kSpent) {
    full_ = true;
    return Errc::kNoSpace;
  }
  const SegmentHeader header = next_header(opening, room, restarts);
  Groups groups = restarts ? Groups() : groups_;
  SegmentUses uses = restarts ? SegmentUses() : uses_;
  uses.begin({header.first, restarts}, header.segment_bytes);
  Sealed sealed{groups, uses, next_, checksum_};
  seal_all(opening.data(), opening.size(), header, header.data_at(), sealed);
  Result<std::unique_ptr<File>> file =
      write_temporary(yield, disk_, directory_, {header, groups, sealed.next, opening});
  const Status made =
      file ? publish(yield, disk_, **file, directory_, header) : Status(file.error());
  if (has_no_space(made)) {
    full_ = true;
    static_cast<void>(remove_temporary(yield, disk_, directory_, header));
  }
  if (!made) return made;
  full_ = false;
  file_ = std::move(*file);
  segment_ = header;
  groups_ = std::move(groups);
  uses_ = std::move(uses);
  at_ = round_up(header.data_at() + opening.size(), kSectorBytes);
  checksum_ = sealed.checksum;
  next_ = sealed.next;
  claim_slot_ = 0;
  claims_end_ = kClaimsAt + chained_claim_bytes(groups_.size());
  if (reserve_ == Reserve::kReleased) reserve_ = Reserve::kSpent;
  ++counters_.segments_created;
  measure();
  trace_.emit(kSegmentMade, header.first.value, segment_.segment_bytes);
  return record_newest_segment(yield, disk_, directory_);
}

void Log::measure() { counters_.bytes_on_disk = uses_.bytes(); }

Status Log::remember(Status status) {
  if (status.ok()) return status;
  failed_ = status.error();
  trace_.emit(kFailed, static_cast<std::uint64_t>(failed_->code));
  return status;
}

}  // namespace plumbline::log
