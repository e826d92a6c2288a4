// How a group starts: from what its disk has, or with nothing.

#include <algorithm>
#include <utility>

#include "nodes/replica/alone.h"
#include "nodes/replica/fixed_scheduler.h"
#include "nodes/replica/group.h"
#include "nodes/replica/lost_files.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kRecovered{
    "replica.recovered", "recovers in term {a}: {b} log entries after entry {d}, commit index {c}"};
constexpr trace::Kind kInDoubt{"replica.in_doubt",
                               "has lost synced log entries; its log may have reached entry {a}"};
const trace::Probe kDoubts{"replica.recovered_in_doubt", trace::Probe::Need::kAfterDamage};
const trace::Probe kRestarted{"replica.log_restarted_behind_snapshot",
                              trace::Probe::Need::kOptional};

}  // namespace

void Group::become(ReplicaId self, bool is_returning) {
  options_.join = options_.join || is_returning || self != options_.self;
  options_.self = self;
  is_returning_ = is_returning;
}

bool Group::recover(Yield& yield, const GroupLog& found, const std::vector<log::Damage>& damages,
                    bool log_is_empty) {
  if (!open_machine(yield, found)) return false;
  if (found.empty()) return begin_with_nothing(yield, log_is_empty);
  // A log in memory is found empty, so there is a disk.
  if (const Status taken = replay_.take_stop_note(yield, found); !taken)
    return halt_on("snapshots", taken);
  if (const Status made = snapshots_.open(yield); !made) return halt_on("snapshots", made);
  set_origin(found.origin());
  if (!options_.join && damages.empty() && found.is_torn_beginning()) {
    found_group();
    return true;
  }
  return continue_from(yield, found, damages);
}

bool Group::open_machine(Yield& yield, const GroupLog& found) {
  Status opened =
      check_state_exists(yield, world_.disk, options_, options_.group, options_.self, found);
  const auto open = [&] {
    const LogIndex base = found.base().index;
    const Status resumed = base ? machine_->resume_loaded(yield, base) : Status();
    return resumed ? machine_->open(yield) : resumed;
  };
  if (opened) opened = open();
  while (!opened && opened.error().code == Errc::kNoSpace) {
    log_.wait_to_begin(yield);
    opened = open();
  }
  if (!opened) {
    machine_failed("cannot recover the state machine: ", opened.error(), found.configuration());
    return false;
  }
  return true;
}

bool Group::continue_from(Yield& yield, const GroupLog& found,
                          const std::vector<log::Damage>& damages) {
  auto loaded =
      open_group(yield, snapshots_.store(), found, damages, machine_, options_.make_machine);
  if (!loaded) return halt_on("the state", loaded.error());
  // No leader would repair this replica, so it must not drop its log.
  if (loaded->group.core.base.index < found.base().index && is_only_voter(found, options_.self)) {
    const Error lost{Errc::kCorrupt, describe_lost_state(options_, options_.group, found), true};
    machine_failed("cannot recover the state: ", lost, found.configuration());
    return false;
  }
  const auto alone = continue_alone(world_.disk, options_, found, *loaded);
  if (!alone) return halt_on("the log", alone.error());
  for (const log::Record& record : *alone) append(record);
  if (alone->empty()) {
    write_recovered(loaded->group);
  } else {
    notice(
        "has found damage in its log, and goes on without loss, because its state has these "
        "entries: " +
        loaded->group.doubt);
  }
  if (loaded->machine != machine_ && machine_->durable()) snapshots_.keep_former(machine_);
  machine_ = std::move(loaded->machine);
  applied_ = loaded->applied;
  // The machine's own files may be all that there is of the state.
  if (machine_->durable() && loaded->group.core.base.index) snapshots_.renew();
  recovered_ = std::move(loaded->group.core);
  return true;
}

void Group::defer_snapshot(std::shared_ptr<machine::Machine> own, LogIndex applied) {
  const raft::SnapshotMeta& loaded = recovered_->snapshot;
  snapshots_.keep_incoming({loaded.index, loaded.term}, std::exchange(machine_, std::move(own)));
  snapshots_.keep_former(nullptr);
  applied_ = applied;
}

void Group::begin_at(const raft::SnapshotMeta& base) {
  applied_ = machine_->durable().value();
  recovered_ = {
      .hard_state = {.term = base.term, .commit = base.index}, .base = base, .snapshot = base};
  if (!base.index) return;
  append(record_of(options_.group, recovered_->hard_state));
  append(record_of(options_.group, base, /*keep_tail=*/false, identity_.origin));
}

bool Group::halt_on(const char* what, const Status& failed) {
  world_.tasks.halt(std::string("cannot recover ") + what + ": " + failed.error().message());
  return false;
}

// A replica of the first configuration writes that configuration down; one that joins waits for a
// leader's message. Nobody knows what a wiped disk has promised, so a node never comes back on it
// under its old number.
bool Group::begin_with_nothing(Yield& yield, bool log_is_empty) {
  const bool wiped =
      log_is_empty && world_.incarnation > Incarnation(1) && !options_.empty_disk_is_new;
  const auto halt = [this](const char* reason) {
    world_.tasks.halt(reason);
    return false;
  };
  if (wiped && !options_.join && log_.is_on_disk()) {
    return halt(
        "the disk is empty, but this node has run before, so its votes are lost; it can return "
        "only as a new member");
  }
  if (log_.is_on_disk()) {
    if (const Status made = snapshots_.open(yield); !made) return halt_on("snapshots", made);
  }
  if (machine_->durable().value_or(LogIndex())) {
    return halt(
        "the log is missing, but the state machine has files of its entries; replace this node as "
        "a new member");
  }
  if (options_.join) {
    recovered_.emplace();
    return true;
  }
  if (log_.is_on_disk()) {
    const auto snapshots = snapshots_.store().list(yield);
    if (!snapshots) return halt_on("snapshots", snapshots.error());
    if (!snapshots->readable.empty()) {
      return halt(
          "the log is missing, but there are snapshots of its entries; replace this node as a new "
          "member");
    }
  }
  found_group();
  return true;
}

raft::Configuration Group::first_configuration() const {
  raft::Configuration first;
  for (const Member& member : options_.members) {
    first.voters.push_back(member.replica);
    first.seats.push_back({member.replica, member.node});
  }
  std::sort(first.voters.begin(), first.voters.end());
  std::sort(first.seats.begin(), first.seats.end(),
            [](const raft::Seat& a, const raft::Seat& b) { return a.id < b.id; });
  return first;
}

// As one of its first members.
void Group::found_group() {
  recovered_ = raft::Raft::bootstrap(first_configuration());
  append(record_of(options_.group, recovered_->hard_state));
  append(record_of(options_.group, LogIndex(1), recovered_->entries.front()));
}

void Group::write_recovered(const RecoveredGroup& group) {
  if (!group.doubt.empty()) {
    world_.trace.reached(kDoubts);
    world_.trace.emit(kInDoubt, group.core.hard_state.doubt.until.value);
  }
  if (group.core.hard_state.doubt) tell_damage(group);
  if (!group.write_hard_state) return;
  append(record_of(options_.group, group.core.hard_state));
  if (group.restart_log) {
    world_.trace.reached(kRestarted);
    append(record_of(options_.group, group.core.base, /*keep_tail=*/false, identity_.origin));
  }
}

// Told at each start until the damage is repaired. Without a leader there is no repair, and a group
// that cannot elect one says only here which disks are the cause.
void Group::tell_damage(const RecoveredGroup& group) {
  damage_ = group.doubt.empty() ? "found at an earlier start" : group.doubt;
  notice("has lost synced data: " + damage_ + "; a leader repairs it up to entry " +
         std::to_string(group.core.hard_state.doubt.until.value) +
         " as soon as a majority with undamaged disks is running");
}

void Group::start() {
  start_core();
  if (!log_.is_on_disk()) return;
  snapshots_.open_outbox(snapshots_.outbox_ports());
  snapshots_.open_inbox(snapshots_.inbox_ports());
}

void Group::start_core() {
  replay_.plan(*recovered_);
  const raft::Raft::Recovered& recovered = *recovered_;
  world_.trace.emit(kRecovered, recovered.hard_state.term.value, recovered.entries.size(),
                    recovered.commit().value, recovered.base.index.value);
  raft::Options tuning = options_.raft;
  tuning.self = options_.self;
  // A hosted group may return as another replica while the node runs.
  const auto draw = [this](const Key& purpose) {
    const Key key = purpose.with(options_.group);
    return world_.random.bits(options_.log.many_groups ? key.with(options_.self) : key);
  };
  tuning.timeout_seed = draw(Key("raft.timeout_seed"));
  tuning.new_identity = raft::GroupIdentity(draw(Key("replica.identity")));
  tuning.preferred = !options_.members.empty() && options_.members.front().replica == options_.self;
  core_.emplace(tuning, std::move(*recovered_), world_.clock.now());
  recovered_.reset();
}

void Group::start_applying() {
  // A crash may have kept the machine's files, and lost the identity from an entry that they hold.
  const LogIndex held = std::min(applied_, core_->commit());
  for (LogIndex i = core_->base().index.next(); i <= held && !identity(); i = i.next()) {
    if (const raft::GroupIdentity found = raft::identity_in(core_->entry(i))) learn_identity(found);
  }
  machine_->begin();
  fixed_->start_applying();
  set_deadline();
}

void Group::start_snapshots() {
  if (log_.is_on_disk()) snapshots_.start();
}

}  // namespace plumbline::replica
