#include <algorithm>

#include "nodes/raft/raft.h"

namespace plumbline::raft {
namespace {

constexpr trace::Kind kTaken{"raft.snapshot_taken", "has a snapshot up to entry {a} (term {b})"};
constexpr trace::Kind kCompacted{"raft.compacted",
                                 "compacts its log up to entry {a} (term {b}): {c} entries"};
constexpr trace::Kind kFailed{"raft.snapshot_failed",
                              "failed to send r{a} the snapshot at entry {b}"};
const trace::Probe kCompacts{"raft.log_compacted", trace::Probe::Need::kOptional};

}  // namespace

// Thesis 5.1. The log keeps its last entries before the snapshot, for followers that lag a little.
// Earlier entries are dropped even if they are not durable yet: their batches precede the base, and
// a full disk may never have space for them.
void Raft::snapshot_taken(Step& s, const SnapshotTaken& taken) {
  const SnapshotMeta& meta = taken.meta;
  const LogIndex known = volatile_.snapshot.index;
  if (meta.index < known || (meta.index == known && taken.keep_trailing)) return;
  PLUMB_ASSERT(meta.index <= commit());
  if (meta.index > known) s.sink.emit(kTaken, meta.index.value, meta.term.value);
  volatile_.snapshot = meta;
  const LogIndex upto = taken.keep_trailing ? end_of_compaction(meta.index) : meta.index;
  if (upto <= base().index) return;
  s.sink.reached(kCompacts);
  s.sink.emit(kCompacted, upto.value, term_at(upto).value, upto.value - base().index.value);
  compact_log(s, meta_at(upto));
  if (leading() == nullptr) return;
  for (Progress& peer : as_leader()->peers) wait_for_answer(peer);
}

// Whatever lies up to there can go.
LogIndex Raft::end_of_compaction(LogIndex snapshot) const {
  LogIndex upto = before_last(options_.trailing_entries, options_.trailing_bytes_max, snapshot);
  if (leading() == nullptr) return upto;
  const LogIndex reach =
      before_last(options_.catch_up_entries, options_.catch_up_bytes_max, snapshot);
  for (const Progress& peer : leading()->peers) {
    const LogIndex has = peer.pace == Progress::Pace::kSnapshot ? peer.snapshot : peer.match;
    if (has >= reach) upto = std::min(upto, has);
  }
  return upto;
}

// What lies before the last so many entries up to `upto`, or fewer where their payloads would come
// to more than `bytes`. The base itself is no entry that could be weighed.
LogIndex Raft::before_last(std::uint64_t entries, std::uint64_t bytes, LogIndex upto) const {
  for (; entries > 0 && upto > base().index; --entries) {
    const std::uint64_t size = entry(upto).payload.size();
    if (size > bytes) break;
    bytes -= size;
    upto = upto.previous();
  }
  return upto;
}

// What is on its way to a follower that lags behind the base cannot be sent again, nor asked about:
// a snapshot will be, once it is heard of.
void Raft::wait_for_answer(Progress& peer) const {
  if (peer.pace == Progress::Pace::kSnapshot || peer.next > base().index) return;
  peer.probe_from(peer.next);
  peer.probe_sent = true;
}

// Asked again with the next answer to a heartbeat.
void Raft::snapshot_failed(Step& s, const SnapshotFailed& failed) {
  Leader* leader = as_leader();
  Progress* peer = leader == nullptr ? nullptr : leader->find(failed.to);
  if (peer == nullptr || peer->pace != Progress::Pace::kSnapshot) return;
  s.sink.emit(kFailed, failed.to.value, peer->snapshot.value);
  peer->probe_from(peer->next);
  wait_for_answer(*peer);
}

}  // namespace plumbline::raft
