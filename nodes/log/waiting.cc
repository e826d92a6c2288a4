#include "nodes/log/waiting.h"

#include <algorithm>
#include <cstdint>
#include <map>

#include "nodes/log/frame.h"

namespace plumbline::log {
namespace {

// Where a base lies, and the waiting entry that has its index.
struct Cover {
  std::uint64_t entry_at = 0;
  std::uint64_t base_at = 0;
};

std::map<GroupId, Cover> last_covers(const Bytes& frames) {
  std::map<GroupId, Cover> covers;
  std::map<GroupId, std::map<LogIndex, std::uint64_t>> entries;  // that nothing has replaced
  for (std::uint64_t at = 0; at < frames.size(); at += frame_bytes_at(frames.data() + at)) {
    const Record record = record_at(frames.data() + at);
    auto& waiting = entries[record.group];
    if (record.kind == RecordKind::kEntry) {
      waiting.erase(waiting.lower_bound(record.index), waiting.end());
      waiting[record.index] = at;
    } else if (record.kind == RecordKind::kBase) {
      if (!record.keep_tail) waiting.clear();
      if (waiting.contains(record.index)) covers[record.group] = {waiting[record.index], at};
    }
  }
  return covers;
}

// Right after an entry, the log ends with it. So a base that covers it can take its place as one
// that keeps nothing.
Bytes restart_at_covers(const Bytes& frames) {
  const std::map<GroupId, Cover> covers = last_covers(frames);
  Bytes result;
  for (std::uint64_t at = 0; at < frames.size(); at += frame_bytes_at(frames.data() + at)) {
    const Record record = record_at(frames.data() + at);
    const auto cover = covers.find(record.group);
    const bool is_within =
        cover != covers.end() && cover->second.entry_at <= at && at <= cover->second.base_at;
    if (is_within && at == cover->second.entry_at) {
      Record base = record_at(frames.data() + cover->second.base_at);
      base.keep_tail = false;
      append_frame(result, base);
    } else if (!is_within || record.kind != RecordKind::kBase) {
      result.append(frames, at, frame_bytes_at(frames.data() + at));
    }
  }
  return result;
}

// Where the last base of a group lies that keeps nothing of what was before it.
std::map<GroupId, std::uint64_t> last_restarts(const Bytes& frames) {
  std::map<GroupId, std::uint64_t> restarts;
  for (std::uint64_t done = 0; done < frames.size();) {
    const Record record = record_at(frames.data() + done);
    if (record.kind == RecordKind::kBase && !record.keep_tail) restarts[record.group] = done;
    done += frame_bytes_at(frames.data() + done);
  }
  return restarts;
}

// A base that keeps what lies behind it, and has nothing to do with the entries in front of it,
// means the same ahead of them. Before one that keeps nothing only hard states mean anything, and
// they stay there: no base is of a later term than the hard state beside it.
Bytes bases_first(const Bytes& frames) {
  const std::map<GroupId, std::uint64_t> restarts = last_restarts(frames);
  Bytes bases;
  Bytes others;
  std::map<GroupId, LogIndex> lowest;  // of the entries in front
  for (std::uint64_t done = 0; done < frames.size();) {
    const std::uint64_t bytes = frame_bytes_at(frames.data() + done);
    const Record record = record_at(frames.data() + done);
    const auto restart = restarts.find(record.group);
    if (restart != restarts.end() && done < restart->second) {
      if (record.kind == RecordKind::kHardState) bases.append(frames, done, bytes);
      done += bytes;
      continue;
    }
    const auto in_front = lowest.find(record.group);
    const bool base = record.kind == RecordKind::kBase &&
                      (in_front == lowest.end() || record.index < in_front->second);
    (base ? bases : others).append(frames, done, bytes);
    done += bytes;
    if (base || record.kind == RecordKind::kHardState) continue;
    // Over a base that stays where it is none goes.
    LogIndex& least = lowest.emplace(record.group, record.index).first->second;
    least = record.kind == RecordKind::kBase ? LogIndex() : std::min(least, record.index);
  }
  return bases.append(others);
}

}  // namespace

Bytes order_for_space(const Bytes& frames) { return bases_first(restart_at_covers(frames)); }

}  // namespace plumbline::log
