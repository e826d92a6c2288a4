#include "nodes/replica/remnant.h"

#include <algorithm>
#include <set>
#include <utility>

#include "nodes/log/scan.h"

namespace plumbline::replica {
namespace {

struct RemnantReader {
  void take(const log::Frame& frame) {
    const log::Record record = frame.record();
    Remnant& group = groups[record.group];
    if (std::exchange(last[record.group], frame.number) != frame.previous) {
      after_gap.insert(record.group);
    }
    if (record.kind == log::RecordKind::kEntry && after_gap.erase(record.group) != 0) {
      // Two entries of one term are from one leader's log, whatever was lost between them.
      const auto before = group.entries.find(record.index.previous());
      if (before != group.entries.end() && before->second.term != record.term) {
        group.uncertain = before->first;
      }
    }
    group.take(record);
  }

  std::map<GroupId, Remnant> groups;
  std::map<GroupId, log::RecordNumber> last;
  std::set<GroupId> after_gap;  // they have missed a record since their last entry
};

}  // namespace

void Remnant::take(const log::Record& record) {
  if (record.kind == log::RecordKind::kHardState) {
    hard_state = record;
  } else if (record.kind == log::RecordKind::kEntry) {
    entries.erase(entries.lower_bound(record.index), entries.end());
    entries[record.index] = {record.term, static_cast<raft::EntryKind>(record.entry_kind),
                             record.payload};
  } else {
    if (!record.keep_tail) entries.clear();
    const auto decoded = decode_stored_base(record.payload.view());
    is_foreign = !decoded && record.index;
    const StoredBase stored = decoded.value_or(StoredBase{});
    origin = stored.origin;
    base = {record.index, record.term, stored.configuration, stored.configuration_index};
  }
}

std::vector<raft::Entry> Remnant::entries_after(LogIndex index) const {
  std::vector<raft::Entry> run;
  for (auto at = entries.upper_bound(index);
       at != entries.end() && at->first == index.plus(run.size() + 1); ++at) {
    run.push_back(at->second);
  }
  return run;
}

LogIndex Remnant::end() const {
  return std::max({base.index, hard_state.commit, hard_state.doubt_until,
                   entries.empty() ? LogIndex() : entries.rbegin()->first});
}

Term Remnant::term_at(LogIndex index) const {
  if (!index) return {};
  if (index == base.index) return base.term;
  const auto next = entries.lower_bound(index);
  if (next != entries.end()) return next->second.term;
  return std::max({Term(1), hard_state.term, base.term,
                   entries.empty() ? Term() : entries.rbegin()->second.term});
}

raft::SnapshotMeta Remnant::latest() const {
  for (auto at = entries.rbegin(); at != entries.rend() && at->first > base.index; ++at) {
    if (at->second.kind != raft::EntryKind::kConfiguration) continue;
    if (const auto members = raft::decode_configuration(at->second.payload.view())) {
      return {base.index, base.term, *members, at->first};
    }
  }
  return base;
}

void Remnant::restore_beginning(const raft::Configuration& members) {
  if (base.index || !entries.contains(LogIndex(3))) return;
  entries.try_emplace(LogIndex(1),
                      raft::Entry{Term(1), raft::EntryKind::kConfiguration, raft::encode(members)});
  entries.try_emplace(LogIndex(2), raft::Entry{term_at(LogIndex(2)), raft::EntryKind::kNoop, {}});
}

Result<std::map<GroupId, Remnant>> read_remnants(Yield& yield, Disk& disk,
                                                 const std::string& directory,
                                                 const log::Options& options) {
  RemnantReader reader;
  const auto files = disk.list(yield, directory);
  if (!files && files.error().code == Errc::kNotFound) return std::move(reader.groups);
  if (!files) return files.error();
  for (const std::string& file : *files) {
    const auto name = log::parse_segment_name(file);
    if (!name) continue;
    const auto segment = log::read_segment(yield, disk, directory + ("/" + file), *name, options);
    if (!segment && segment.error().code == Errc::kCorrupt) continue;
    if (!segment) return segment.error();
    if (name->restarts) reader = {};
    const log::Scan scan = log::scan_segment(*segment);
    for (const log::Scan::Placed& placed : scan.frames) reader.take(placed.frame);
  }
  return std::move(reader.groups);
}

}  // namespace plumbline::replica
