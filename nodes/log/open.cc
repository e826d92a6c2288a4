// What Log::open does with the log that recovery has found.

#include <algorithm>
#include <utility>

#include "nodes/log/log.h"
#include "nodes/log/newest.h"
#include "nodes/log/segment.h"
#include "nodes/world/files.h"

namespace plumbline::log {
namespace {

constexpr trace::Kind kOpened{"log.opened", "opens its log: {a} records in {b} segments"};
constexpr trace::Kind kTailCut{
    "log.tail_cut",
    "removes the torn tail of its log after record {a}, and {b} intact records after the gap"};
constexpr trace::Kind kRefused{"log.refused", "cannot use its log (error code {a})"};
constexpr trace::Kind kDamaged{
    "log.damaged",
    "has lost synced log records of group {a}; that log reached entry {b} (term {c})"};

const trace::Probe kTornTailCut{"log.torn_tail_cut"};
// Rare in whole clusters; crash_test.cc demands it.
const trace::Probe kBehindHoleDropped{"log.records_behind_hole_dropped",
                                      trace::Probe::Need::kOptional};
const trace::Probe kCacheDistrusted{"log.unproven_tail_rewritten", trace::Probe::Need::kOptional};
const trace::Probe kRepairedAgain{"log.unfinished_segment_removed", trace::Probe::Need::kOptional};
const trace::Probe kCorruptionFound{"log.corruption_found", trace::Probe::Need::kAfterDamage};
const trace::Probe kDamageFound{"log.damage_found", trace::Probe::Need::kAfterDamage};
// A batch whose end is known and whose records are not: torn, as far as anyone can tell.
const trace::Probe kClaimedLost{"log.claimed_batch_torn", trace::Probe::Need::kOptional};
const trace::Probe kBelieved{"log.hard_state_from_claim", trace::Probe::Need::kOptional};
const trace::Probe kRestored{"log.read_from_second_place", trace::Probe::Need::kOptional};

}  // namespace

Result<Opened> Log::open(Yield& yield, Disk& disk, trace::Sink& trace, std::string directory,
                         const Options& options, const Replay& replay) {
  std::unique_ptr<Log> log(new Log(disk, trace, std::move(directory), options));
  if (options.in_memory) return Opened{std::move(log), {}, {}};
  Result<Recovered> recovered = recover_all(yield, disk, log->directory_, options);
  if (!recovered) {
    trace.emit(kRefused, static_cast<std::uint64_t>(recovered.error().code));
    if (recovered.error().code == Errc::kCorrupt) trace.reached(kCorruptionFound);
    return recovered.error();
  }
  if (Status status = log->take_up(yield, *recovered); !status) return status.error();
  const Found& found = recovered->found;
  for (const Record& record : recovered->records) replay(record);
  trace.emit(kOpened, found.records, std::max<std::uint64_t>(found.segments, 1));
  return Opened{std::move(log), found.damages, found.claimed};
}

Status Log::take_up(Yield& yield, Recovered& recovered) {
  if (Status status = ensure_directory(yield, disk_, directory_); !status) return status;
  const Result<std::uint64_t> leftovers = remove_leftovers(yield, disk_, directory_);
  if (!leftovers) return leftovers.error();
  if (*leftovers > 0) trace_.reached(kRepairedAgain);
  if (Status status = record_newest_segment(yield, disk_, directory_); !status) return status;
  const Found& found = recovered.found;
  next_ = found.next;
  segment_ = recovered.last.header;
  checksum_ = recovered.last.checksum;
  claim_slot_ = recovered.last.claim_slot;
  claims_end_ = recovered.last.claims_end;
  at_ = round_up(found.end, kSectorBytes);
  groups_ = recovered.groups;
  uses_ = recovered.uses;
  for (const auto& [group, state] : groups_) seen_.insert(group);
  measure();
  if (Status status = remove_segments(yield, recovered.superseded); !status) return status;
  if (found.facts.has(Fact::kTornClaim)) trace_.reached(kClaimedLost);
  if (found.facts.has(Fact::kOneCopy)) trace_.reached(kRestored);
  const Decision decision = found.facts.rule().decision;
  if (decision == Decision::kBegin) return roll(yield, 0);
  if (decision == Decision::kAwaitDoubts) return keep_for_mending(recovered);
  if (decision == Decision::kRestart) return restart_behind_hole(yield, recovered);
  const Status status = decision == Decision::kRewriteLast ? repair(yield, found, recovered.last)
                                                           : continue_last(yield, found);
  return status ? write_down_believed(yield, recovered.believed) : status;
}

Status Log::continue_last(Yield& yield, const Found& found) {
  Result<std::unique_ptr<File>> file = disk_.open(yield, found.file, OpenMode::kWrite);
  if (!file) return file.error();
  file_ = std::move(*file);
  settled_ = false;
  // The one before may have died between giving the segment its name and making the name durable.
  return disk_.sync_directory(yield, directory_);
}

// Replaces the last segment by one that holds its good records and nothing behind them, proven. A
// crash on the way leaves the old one or the new one, and both hold the same records.
Status Log::repair(Yield& yield, const Found& found, const LastSegment& last) {
  const bool torn = found.facts.has(Fact::kTorn);
  trace_.reached(torn ? kTornTailCut : kCacheDistrusted);
  if (torn) trace_.emit(kTailCut, found.next.previous().value, found.behind_hole);
  if (found.behind_hole > 0) trace_.reached(kBehindHoleDropped);
  const std::uint64_t data = last.header.data_at();
  const SegmentContent content{.header = last.header,
                               .groups = groups_,
                               .next = found.next,
                               .frames = BytesView(last.bytes).substr(data, found.end - data)};
  Result<std::unique_ptr<File>> file = write_temporary(yield, disk_, directory_, content);
  if (!file) return file.error();
  Status status = publish(yield, disk_, **file, directory_, last.header);
  if (!status) return status;
  file_ = std::move(*file);
  claim_slot_ = 0;
  claims_end_ = kClaimsAt + chained_claim_bytes(groups_.size());
  return {};
}

Status Log::keep_for_mending(Recovered& recovered) {
  trace_.reached(kDamageFound);
  mending_ = true;
  survivors_ = recovered.records;
  for (const Damage& damage : recovered.found.damages) {
    trace_.emit(kDamaged, damage.group.value, damage.until.value, damage.term.value);
    doubtful_.insert(damage.group);
  }
  return {};
}

// What was lost at the end left nobody in doubt. Its numbers were given all the same, and the next
// start would look for them in vain: the log begins anew behind them.
Status Log::restart_behind_hole(Yield& yield, Recovered& recovered) {
  mending_ = true;
  survivors_ = recovered.records;
  std::uint64_t done = 0;
  return mend(yield, {}, done);
}

// A vote or an end that only the claim has would be lost with it. So it becomes a record as well,
// before the log is used.
Status Log::write_down_believed(Yield& yield, const std::vector<Record>& believed) {
  if (believed.empty()) return {};
  trace_.reached(kBelieved);
  for (const Record& record : believed) append(record);
  const Status status = flush(yield);
  return full_ ? Status() : status;
}

}  // namespace plumbline::log
