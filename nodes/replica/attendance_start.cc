// Which replica a node is when it starts, and what becomes of the data of one that has forgotten
// something.

#include <algorithm>
#include <utility>
#include <vector>

#include "nodes/base/marks.h"
#include "nodes/log/segment.h"
#include "nodes/log/spare.h"
#include "nodes/replica/alone.h"
#include "nodes/replica/attendance.h"
#include "nodes/replica/backlog.h"
#include "nodes/replica/member_file.h"
#include "nodes/replica/origin_file.h"
#include "nodes/replica/replica.h"
#include "nodes/replica/stamp_codec.h"
#include "nodes/world/aside.h"

namespace plumbline::replica {
namespace {

using Stage = witness::Past::Stage;

// In election timeouts: a leader that depended on this node has stepped down after the first, and
// the others have elected one by the second.
constexpr int kLeaderIsOwnAfter = 3;
constexpr int kLeaderIsDueAfter = 6;
// Peers try to connect once a second.
constexpr Duration kConnectWithin = seconds(2);

constexpr const char* kReplaceIt = "; replace this node as a new member";

// An operator's exports and mounts stay. A machine that names no folders may have files anywhere.
bool is_of_replica(const std::string& name, const ReplicaOptions& options) {
  const std::vector<std::string>& folders = options.state_folders;
  if (folders.empty()) {
    return name != kMemberFile && name != kOriginFile && name != kAsideDirectory &&
           name != HeldSpace::kDirectory && name != Backlog::kDirectory && name != "lost+found" &&
           !name.starts_with("IDENTITY");
  }
  return name == Replica::kLogDirectory || name.starts_with(Replica::kSnapshotDirectory) ||
         std::find(folders.begin(), folders.end(), name) != folders.end();
}

}  // namespace

bool Attendance::halt(const std::string& reason) {
  world_.tasks.halt(reason);
  return false;
}

bool Attendance::open(Yield& yield, Group& first) {
  group_ = &first;
  if (!log_.is_on_disk()) return true;
  disk_.resume(yield);
  const auto stored = read_member_file(yield, world_.disk);
  if (!stored)
    return halt("cannot recover the log: the file `member`: " + stored.error().message());
  past_ = stored->value_or(witness::Past());
  if (!has_forgotten()) return true;
  if (!options().heals) {
    return halt("replica " + std::to_string(past_.replica.value) +
                " has forgotten votes or entries" + kReplaceIt);
  }
  if (past_.stage == Stage::kReturning) return true;
  Status done = set_data_aside(yield);
  while (!done && done.error().code == Errc::kNoSpace) {
    log_.wait_to_begin(yield);
    done = set_data_aside(yield);
  }
  return done || halt("cannot set its data aside: " + done.error().message());
}

Result<std::vector<std::string>> Attendance::names_of_replica(Yield& yield) const {
  auto names = world_.disk.list(yield, "");
  if (names) {
    std::erase_if(*names, [this](const auto& name) { return !is_of_replica(name, options()); });
  }
  return names;
}

// After a crash the stage is still kForgetful, and the next start moves the rest.
Status Attendance::set_data_aside(Yield& yield) {
  Disk& disk = world_.disk;
  const auto names = names_of_replica(yield);
  if (!names) return names.error();
  // The new replica needs the space of the files that hold no data.
  Status done = log::remove_reserve(yield, disk, Replica::kLogDirectory);
  if (done) done = log::remove_spare(yield, disk, Replica::kLogDirectory);
  for (const std::string& name : *names) {
    marks::may_stall(yield, "replica.setting_aside");
    if (done && !past_.gives_up) done = set_aside(yield, disk, name);
  }
  if (done && past_.gives_up) done = hold_space_of(yield, *names);
  if (!done) return done;
  past_ = {.replica = past_.replica, .stage = Stage::kReturning};
  return write_member_file(yield, world_.disk, past_);
}

Status Attendance::hold_space_of(Yield& yield, std::vector<std::string> names) {
  const auto aside = disk_.list(yield, kAsideDirectory);
  if (aside && !aside->empty()) names.emplace_back(kAsideDirectory);
  Status done = disk_.take(yield, names, std::to_string(past_.replica.value) + "-");
  // The empty folder shows that the node is not whole yet.
  if (done && !(aside && aside->empty())) done = disk_.make_directory(yield, kAsideDirectory);
  return done;
}

void Attendance::give_up_log(Yield& yield, const Error& why) {
  if (past_.replica && options().heals && knows_other_nodes(options())) {
    const Duration timeout = options().raft.election_timeout;
    const std::uint64_t own = options().origin ? read_origin_file(yield, world_.disk).store() : 0;
    const Instant now = world_.clock.now();
    world_.transport.set_receiver(
        [this, own, from = now + timeout * kLeaderIsOwnAfter](NodeId, BytesView payload) {
          const std::optional<witness::Stamp> stamp = take_stamp(payload);
          if (!stamp || (own != 0 && stamp->identity.value != own)) return;
          if (stamp->leads && stamp->seat && world_.clock.now() >= from) heard_.set();
        });
    if (heard_.wait_until(yield, world_.tasks,
                          now + kConnectWithin + timeout * kLeaderIsDueAfter)) {
      past_.stage = Stage::kForgetful;
      // Its advice is for a node that halts.
      return store_and_restart(yield, why.detail);
    }
  }
  halt(why.sentence());
}

void Attendance::store_and_restart(Yield& yield, const std::string& reason) {
  if (const Status written = write_member_file(yield, world_.disk, past_); !written) {
    halt(reason + "; " + written.error().message());
  } else if (!has_forgotten() || past_.gives_up) {
    world_.tasks.restart(reason);
  } else if (options().heals) {
    world_.tasks.restart(reason + "; the node sets its data aside, and returns as a new replica");
  } else {
    halt(reason + kReplaceIt);
  }
}

void Attendance::identify(const GroupLog& found) {
  if (!log_.is_on_disk()) return;
  const bool has_file = static_cast<bool>(past_.replica);
  if (!has_file)
    past_ = {.replica = options().self, .is_inherited = found.last_index() > LogIndex(2)};
  // If only the file is missing or outdated, the log has the last start that the group recorded.
  const raft::Configuration configuration = found.configuration();
  for (const raft::Seat& seat : configuration.seats) {
    const bool is_later = seat.id == past_.replica ? seat.start.number > past_.starts
                                                   : !has_file && seat.id > past_.replica;
    if (seat.node != world_.self || !seat.start || !is_later) continue;
    past_ = {.replica = seat.id, .starts = seat.start.number, .recent = {{seat.start.token, 0}}};
  }
  group_->become(past_.replica, /*is_returning=*/has_forgotten());
}

void Attendance::prepare_founding() {
  const raft::Raft& core = *group_->core();
  const bool is_empty = !core.base().index && core.last_index() <= LogIndex(1) && !core.in_doubt();
  if (!witness_ || !is_empty || options().join || !options().greeted) return;
  std::set<NodeId> others;
  for (const Member& member : options().members) others.insert(member.node);
  others.erase(world_.self);
  founding_.emplace(witness::Founding::Options{std::move(others),
                                               world_.clock.now() + options().listen_first,
                                               options().needs_confirmation});
}

bool Attendance::record_start(Yield& yield) {
  if (!log_.is_on_disk()) return true;
  const std::uint64_t random = world_.random.bits(Key("replica.start"));
  witness::Past next = past_;
  next.add_start(static_cast<std::uint32_t>(random), log_.records_synced());
  Status written = write_member_file(yield, world_.disk, next);
  const auto lacks_space = [&] { return !written && written.error().code == Errc::kNoSpace; };
  // A new member has nothing to serve, and without a first start its peers could not notice a loss.
  const bool is_new = past_.starts == 0 && !past_.is_inherited;
  while (lacks_space() && (has_forgotten() || is_new)) {
    log_.wait_to_begin(yield);
    written = write_member_file(yield, world_.disk, next);
  }
  // On a full disk a member serves reads all the same, and this start counts as part of the last.
  if (written) {
    past_ = std::move(next);
  } else if (!lacks_space()) {
    return halt("cannot record its start: " + written.error().message());
  }
  witness_.emplace(witness::Witness::Options{.protocol = options().protocol,
                                             .life = static_cast<std::uint32_t>(random >> 32) | 1,
                                             .founds = !options().join,
                                             .silence = options().raft.election_timeout},
                   past_);
  return true;
}

}  // namespace plumbline::replica
