#include "nodes/service/salvage/recover.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "nodes/raft/membership.h"
#include "nodes/replica/alone.h"
#include "nodes/replica/member_file.h"
#include "nodes/replica/origin_file.h"
#include "nodes/replica/replica.h"
#include "nodes/service/directory/start.h"
#include "nodes/world/aside.h"
#include "nodes/world/files.h"

namespace plumbline::salvage {
namespace {

constexpr const char* kUnfinishedLog = "log-recovering";

void add_losses(const GroupSurvey& group, bool knows_end, std::vector<std::string>& losses) {
  const std::string of = group.name.empty() ? "" : " of " + group.name;
  const LogIndex reach = group.reach();
  if (!knows_end) {
    losses.push_back("any entries after entry " + std::to_string(reach.value) + of +
                     ", because the end of the log is unknown");
  } else if (reach < group.end) {
    losses.push_back("entries " + std::to_string(reach.next().value) + " to " +
                     std::to_string(group.end.value) + of +
                     ", because the first of them is unreadable");
  } else if (group.log.uncertain > group.state()) {
    losses.push_back("any writes that have replaced entry " +
                     std::to_string(group.log.uncertain.value) + of + " in an unreadable record");
  }
}

std::string other_voters(const Survey& survey) {
  std::set<NodeId> nodes;
  for (const auto& [id, group] : survey.groups) {
    const raft::Configuration members = group.members();
    for (const ReplicaId voter : raft::voters_of(members)) {
      if (voter != group.replica) nodes.insert(raft::node_of(members, voter));
    }
  }
  std::string text;
  for (const NodeId node : nodes)
    text += (text.empty() ? "node " : " or ") + std::to_string(node.value);
  return text;
}

// The new log begins where the old one did if it can: a state that is not synced, or a snapshot
// that is damaged later, then costs nothing. Otherwise it begins after the state.
raft::SnapshotMeta base_of(const GroupSurvey& group, const raft::Configuration& alone) {
  const LogIndex old = group.log.base.index;
  const LogIndex state = group.state();
  if (old && old <= state && old.plus(group.log.entries_after(old).size()) >= state)
    return group.log.base;
  if (group.log.entries_after({}).size() >= state.value) return {{}, {}, alone, {}};
  if (state == group.snapshot.index) return group.snapshot;
  return {state, group.log.term_at(state), alone, state};
}

void append_group(log::Log& log, GroupId id, const GroupSurvey& group, NodeId node,
                  raft::GroupIdentity identity) {
  const raft::Configuration alone = members_after(group, node);
  const raft::SnapshotMeta base = base_of(group, alone);
  std::vector<raft::Entry> entries = group.log.entries_after(base.index);
  const Term term =
      std::max({group.log.hard_state.term, base.term, group.log.term_at(group.end.next())}).next();
  if (group.first_command.has_value())
    entries.push_back({term, raft::EntryKind::kCommand, *group.first_command});
  entries.push_back({term, raft::EntryKind::kConfiguration, raft::encode(alone)});
  log.append(replica::record_of(id, base, /*keep_tail=*/false,
                                {identity, group.log.origin.first_members}));
  LogIndex index = base.index;
  for (raft::Entry& entry : entries) {
    // No later member may learn the former identity from the log.
    if (raft::identity_in(entry)) entry.payload = raft::make_identity_entry(identity).payload;
    index = index.next();
    log.append(replica::record_of(id, index, entry));
  }
  log::Record state = replica::record_of(
      id, raft::HardState{.term = term, .voted_for = group.replica, .commit = index});
  state.replica = group.log.hard_state.replica;
  log.append(state);
}

Status write_log(Yield& yield, World& world, const Survey& survey) {
  log::Options options = survey.log_options;
  for (const auto& [id, group] : survey.groups) {
    for (const auto& [index, entry] : group.log.entries) {
      options.record_bytes_max =
          std::max(options.record_bytes_max, static_cast<std::uint32_t>(entry.payload.size()));
    }
  }
  const auto opened = log::Log::open(yield, world.disk, world.trace, kUnfinishedLog, options,
                                     [](const log::Record&) {});
  if (!opened) return opened.error();
  log::Log& log = *opened->log;
  // Former members that still run become strangers.
  const raft::GroupIdentity identity(world.random.bits(Key("salvage.identity")) | 1);
  for (const log::Record& ended : survey.ended) log.append(ended);
  for (const auto& [id, group] : survey.groups) {
    // A hosted replica without a state must not serve its partition as an empty one.
    if (group.reach() && group.replica) append_group(log, id, group, survey.owner.node, identity);
  }
  const Status flushed = log.flush(yield);
  return flushed ? log.settle(yield) : flushed;
}

// It has only copies, and on a full disk the next attempt needs its space.
Status remove_unfinished_log(Yield& yield, Disk& disk) {
  const auto names = disk.list(yield, kUnfinishedLog);
  if (!names) return names.error().code == Errc::kNotFound ? Status() : names.error();
  for (const std::string& name : *names) {
    if (Status done = disk.remove(yield, kUnfinishedLog + ("/" + name)); !done) return done;
  }
  return disk.sync_directory(yield, kUnfinishedLog);
}

// The new log relies on these snapshots. The node may have died before their names were durable.
Status sync_snapshots(Yield& yield, Disk& disk, const Survey& survey) {
  Status done;
  for (const auto& [id, group] : survey.groups) {
    if (done && group.snapshot.index)
      done = disk.sync_directory(yield, replica::Group::snapshot_directory(id));
  }
  return done;
}

Status rename_folder(Yield& yield, Disk& disk, const char* from, const char* to) {
  Status done = disk.sync_directory(yield, from);
  if (done) done = disk.rename(yield, from, to);
  return done ? disk.sync_directory(yield, "") : done;
}

Status set_replica(Yield& yield, Disk& disk, ReplicaId replica, bool ends_return) {
  const auto stored = replica::read_member_file(yield, disk);
  if (!stored) return stored.error();
  witness::Past past = stored->value_or(witness::Past{.replica = replica});
  if (ends_return) past.stage = witness::Past::Stage::kMember;
  return past.replica ? replica::write_member_file(yield, disk, past) : Status();
}

// From here on the node does not start until the new log is in its place: with the old one, it
// would bring the new state into its former cluster.
Status renew_state(Yield& yield, World& world, Survey& survey) {
  Status done = ensure_directory(yield, world.disk, directory::kRecoveringState);
  if (done && !survey.damaged_engine.empty())
    done = set_aside(yield, world.disk, std::exchange(survey.damaged_engine, {}));
  return done ? survey.renew_state(yield, world, survey) : done;
}

Status end_renewal(Yield& yield, Disk& disk) {
  const Status removed = remove_if_present(yield, disk, directory::kRecoveringState);
  return removed ? disk.sync_directory(yield, "") : removed;
}

}  // namespace

raft::Configuration members_after(const GroupSurvey& group, NodeId node) {
  const raft::Configuration before = group.members();
  raft::Configuration alone = replica::alone_after(before, group.replica, node);
  // The state may still name members that no readable configuration has.
  if (before.voters.empty()) alone.next_id.value += static_cast<std::uint32_t>(raft::kMembersMax);
  return alone;
}

Result<std::vector<std::string>> losses_of(const Survey& survey) {
  const GroupSurvey& main = survey.groups.at(kMainGroup);
  const bool has_partitions =
      std::any_of(survey.groups.begin(), survey.groups.end(),
                  [](const auto& one) { return one.first != kMainGroup && one.second.reach(); });
  // The first entry has only the first members.
  if ((!main.state() && main.reach() <= LogIndex(1)) ||
      (survey.groups.size() > 1 && !has_partitions)) {
    return Error{Errc::kCorrupt,
                 "it has neither a readable state nor a log that begins with the first entry"};
  }
  std::vector<std::string> losses;
  if (const std::string others = other_voters(survey); !others.empty()) {
    losses.push_back("any writes that only " + others +
                     " has; compare the last entries with `plumbd inspect`");
  }
  if (survey.has_forgotten)
    losses.emplace_back("the writes that this node is known to have forgotten");
  for (const auto& [id, group] : survey.groups) add_losses(group, survey.knows_end, losses);
  for (const std::string& name : survey.lacking)
    losses.push_back("all keys of " + name + ", of which this node has no readable replica");
  return losses;
}

Status recover(Yield& yield, World& world, Survey survey) {
  Disk& disk = world.disk;
  Status done = finish_recovery(yield, disk);
  if (done) done = remove_unfinished_log(yield, disk);
  if (done) done = sync_snapshots(yield, disk, survey);
  if (done && survey.renew_state != nullptr) done = renew_state(yield, world, survey);
  if (done) done = write_log(yield, world, survey);
  if (!done) static_cast<void>(remove_unfinished_log(yield, disk));
  // The new configuration has no recorded start from which a node could tell its replica.
  if (done)
    done = set_replica(yield, disk, survey.groups.at(kMainGroup).replica, /*ends_return=*/false);
  // From here on the node does not start until the new log is in its place.
  if (done) done = rename_folder(yield, disk, kUnfinishedLog, directory::kRecoveredLog);
  if (done && !survey.damaged_engine.empty()) done = set_aside(yield, disk, survey.damaged_engine);
  return done ? finish_recovery(yield, disk) : done;
}

Status finish_recovery(Yield& yield, Disk& disk) {
  const auto found = disk.list(yield, directory::kRecoveredLog);
  if (!found) return found.error().code == Errc::kNotFound ? Status() : found.error();
  // The process before may have died before this name was durable.
  Status done = disk.sync_directory(yield, "");
  if (done) done = end_renewal(yield, disk);
  if (done) done = set_replica(yield, disk, {}, /*ends_return=*/true);
  Result<wire::OriginFile> origin = replica::load_origin_file(yield, disk);
  if (!origin) return origin.error();
  replica::begin_on_purpose(*origin);
  if (done) done = replica::write_origin_file(yield, disk, *origin);
  if (done) done = set_aside(yield, disk, replica::Replica::kLogDirectory);
  return done
             ? rename_folder(yield, disk, directory::kRecoveredLog, replica::Replica::kLogDirectory)
             : done;
}

}  // namespace plumbline::salvage
