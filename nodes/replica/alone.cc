#include "nodes/replica/alone.h"

#include <algorithm>
#include <string>

#include "nodes/fiber/fiber.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/remnant.h"
#include "nodes/replica/replica.h"

namespace plumbline::replica {
namespace {

// With the last configuration up to there that is readable.
raft::SnapshotMeta readable_meta_at(LogIndex index, Remnant left) {
  const Term term = left.term_at(index);
  left.entries.erase(left.entries.upper_bound(index), left.entries.end());
  const raft::SnapshotMeta latest = left.latest();
  return {index, term, latest.configuration, latest.configuration_index};
}

// The log begins anew after the state.
std::vector<log::Record> restart_after_state(GroupId id, const Remnant& left, OpenedGroup& opened) {
  raft::Raft::Recovered& core = opened.group.core;
  // A damaged log takes no flush without the doubt.
  std::vector<log::Record> records{record_of(id, core.hard_state)};
  LogIndex index = opened.applied;
  const raft::SnapshotMeta base = opened.group.load ? core.snapshot : readable_meta_at(index, left);
  core.base = core.snapshot = index ? base : raft::SnapshotMeta{};
  core.entries = left.entries_after(index);
  core.hard_state.commit = index;
  core.hard_state.doubt = {};
  records.push_back(record_of(id, base, /*keep_tail=*/false, left.origin));
  for (const raft::Entry& entry : core.entries) {
    index = index.next();
    records.push_back(record_of(id, index, entry));
  }
  records.push_back(record_of(id, core.hard_state));
  return records;
}

}  // namespace

bool knows_other_nodes(const ReplicaOptions& options) {
  return options.nodes ? options.nodes().size() > 1 : options.join || options.members.size() != 1;
}

raft::Configuration alone_after(const raft::Configuration& before, ReplicaId self, NodeId node) {
  ReplicaId next = std::max(before.next_id, self.next());
  for (const raft::Seat& seat : before.seats) next = std::max(next, seat.id.next());
  return {.voters = {self}, .seats = {{self, node}}, .next_id = next, .protocol = before.protocol};
}

Result<std::vector<log::Record>> continue_alone(Disk& disk, const ReplicaOptions& options,
                                                const GroupLog& found, OpenedGroup& opened) {
  std::vector<log::Record> waits;
  if (!opened.group.core.hard_state.doubt) return waits;
  const bool has_peers = knows_other_nodes(options);
  if (has_peers && found.hard_state().voted_for != options.self) return waits;
  auto all = read_remnants(Yield::never(), disk, Replica::kLogDirectory, options.log);
  if (!all) return all.error();
  Remnant& left = (*all)[options.group];
  const raft::SnapshotMeta latest = left.latest();
  const raft::Configuration& members = latest.configuration;
  const bool votes_alone = raft::voters_of(members) == raft::Voters{options.self};
  const bool has_founded_alone = !has_peers && !options.join && options.members.size() == 1;
  if (members.voters.empty() ? !has_founded_alone : !votes_alone) return waits;
  left.restore_beginning(members);

  const LogIndex end = opened.group.core.hard_state.doubt.until;
  left.entries.erase(left.entries.upper_bound(end), left.entries.end());  // of a torn batch
  const auto is_whole_after = [&](LogIndex index) {
    return index.plus(left.entries_after(index).size()) >= end;
  };
  // A lost entry may have added members, and then going on alone would split the group.
  const LogIndex alone_at = std::max(latest.index, latest.configuration_index);
  const bool is_surely_alone =
      !has_peers || (is_whole_after(alone_at) && !found.hard_state().doubt);
  // Otherwise the first segment is missing, and the operator may be able to put it back.
  const bool has_beginning =
      left.entries.upper_bound(found.base().index.next()) != left.entries.begin();
  const bool has_all = has_beginning && opened.applied >= found.base().index &&
                       is_whole_after(opened.applied) &&
                       (left.uncertain <= opened.applied || left.uncertain >= alone_at);
  std::string& where = opened.group.doubt;
  if (where.empty()) where = "found at an earlier start";
  if (is_surely_alone && has_all && votes_alone && members.learners.empty()) {
    return restart_after_state(options.group, left, opened);
  }
  // An earlier start has seen more of the log, and has chosen to wait. And one hosted group must
  // not stop a node whose other groups have members elsewhere.
  if (has_peers && (found.hard_state().doubt || found.replica())) return waits;
  return Error{
      Errc::kCorrupt,
      "it has lost synced data (" + where +
          "), and its log names no other voter that could repair it; run `plumbd recover` "
          "on its data directory, which first shows what would be lost" +
          (is_surely_alone
               ? ""
               : "; if the store has other members, replace this node as a new member instead"),
      /*by_system=*/true};
}

}  // namespace plumbline::replica
