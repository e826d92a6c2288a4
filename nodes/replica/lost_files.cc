#include "nodes/replica/lost_files.h"

#include <algorithm>
#include <vector>

#include "nodes/log/newest.h"
#include "nodes/raft/membership.h"
#include "nodes/raft/quorum.h"
#include "nodes/replica/group.h"
#include "nodes/world/aside.h"
#include "nodes/world/exists.h"

namespace plumbline::replica {
namespace {

Result<bool> has_name(Yield& yield, Disk& disk, const std::string& folder, const char* suffix) {
  const auto names = disk.list(yield, folder);
  if (!names && names.error().code == Errc::kNotFound) return false;
  if (!names) return names.error();
  return std::any_of(names->begin(), names->end(),
                     [&](const std::string& name) { return name.ends_with(suffix); });
}

// Without its state a replica does not vote, so no leader could be elected to repair it.
bool is_needed_for_majority(const GroupLog& found, ReplicaId self) {
  const raft::Configuration& members = found.configuration();
  raft::Voters others;
  for (const ReplicaId id : raft::voters_of(members)) {
    if (id != self) others.push_back(id);
  }
  return raft::is_voter(members, self) && !raft::is_quorum(members, others);
}

}  // namespace

bool is_only_voter(const GroupLog& found, ReplicaId self) {
  return raft::voters_of(found.configuration()) == raft::Voters{self};
}

std::string describe_lost_state(const ReplicaOptions& options, GroupId group,
                                const GroupLog& found) {
  std::string folders;
  for (const std::string& folder : options.state_folders) folders.append(folder).append("/ or ");
  return "the log of group " + std::to_string(group.value) + " begins after entry " +
         std::to_string(found.base().index.value) + ", but the state up to there is missing or " +
         "damaged in " + folders + Group::snapshot_directory(group) + "/";
}

Status check_state_exists(Yield& yield, Disk& disk, const ReplicaOptions& options, GroupId group,
                          ReplicaId self, const GroupLog& found) {
  if (options.state_folders.empty() || !found.base().index ||
      !is_needed_for_majority(found, self)) {
    return {};
  }
  Result<bool> exists = false;
  for (const std::string& folder : options.state_folders) {
    if (exists && !*exists) exists = has_name(yield, disk, folder, "");
  }
  if (exists && !*exists) exists = has_name(yield, disk, Group::snapshot_directory(group), ".snap");
  if (!exists) return exists.error();
  if (*exists) return {};
  return Error{Errc::kCorrupt, describe_lost_state(options, group, found), true};
}

// The folder of the snapshots is made when the first segment is durable.
Status check_log_exists(Yield& yield, Disk& disk, const std::string& directory, GroupId group) {
  const std::string snapshots = Group::snapshot_directory(group);
  const Result<bool> had_log = folder_exists(yield, disk, snapshots);
  if (!had_log) return had_log.error();
  if (!*had_log) return {};
  auto names = disk.list(yield, directory);
  if (!names && names.error().code != Errc::kNotFound) return names.error();
  // With its record, the log reports the missing segment by name.
  const auto shows_log = [](const std::string& name) {
    return name.ends_with(log::kSegmentSuffix) || name.starts_with(log::kNewestPrefix);
  };
  if (names && std::any_of(names->begin(), names->end(), shows_log)) return {};
  return Error{.code = Errc::kCorrupt,
               .detail = "the log is missing: " + directory + "/ has no segment, but " + snapshots +
                         "/ shows that it had one",
               .advice = AdviceAction::kRepairFiles};
}

Status copy_log_aside(Yield& yield, Disk& disk, const std::string& directory) {
  auto names = disk.list(yield, directory);
  if (!names) return names.error();
  std::erase_if(*names, [](const std::string& name) { return !log::parse_segment_name(name); });
  return copy_aside(yield, disk, directory, *names);
}

}  // namespace plumbline::replica
