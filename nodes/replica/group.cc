#include "nodes/replica/group.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "nodes/raft/describe.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/alone.h"
#include "nodes/replica/lost_files.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kRecovered{
    "replica.recovered", "recovers in term {a}: {b} log entries after entry {d}, commit index {c}"};
constexpr trace::Kind kInDoubt{"replica.in_doubt",
                               "has lost synced log entries; its log may have reached entry {a}"};
const trace::Probe kDoubts{"replica.recovered_in_doubt", trace::Probe::Need::kOptional};
const trace::Probe kRestarted{"replica.log_restarted_behind_snapshot",
                              trace::Probe::Need::kOptional};

}  // namespace

std::string Group::snapshot_directory(GroupId group) {
  const std::string first = "snapshots";
  return group == GroupId(1) ? first : first + "-" + std::to_string(group.value);
}

Group::Snapshots::Snapshots(World& world, const ReplicaOptions& options)
    : store(world.disk, world.trace, snapshot_directory(options.group), options.log.identity) {}

Group::Group(World& world, NodeLog& log, Deadlines& deadlines, ReplicaOptions options)
    : world_(world),
      log_(log),
      deadlines_(deadlines),
      options_(with_bounded_log(std::move(options))),
      machine_(options_.make_machine()),
      snapshots_(world_, options_) {}

// ---- recovery ----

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
  if (const Status taken = take_stop_note(yield, found); !taken) return halt_on("snapshots", taken);
  if (const Status made = open_snapshots(yield); !made) return halt_on("snapshots", made);
  identity_.origin = found.origin();
  if (identity_.origin.identity) identity_.stage = Identity::Stage::kDurable;
  if (!options_.join && damages.empty() && found.is_torn_beginning()) {
    found_group();
    return true;
  }
  return continue_from(yield, found, damages);
}

bool Group::open_machine(Yield& yield, const GroupLog& found) {
  Status opened =
      check_state_exists(yield, world_.disk, options_, options_.group, options_.self, found);
  if (opened) opened = machine_->open(yield);
  while (!opened && opened.error().code == Errc::kNoSpace) {
    log_.wait_to_begin(yield);
    opened = machine_->open(yield);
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
      open_group(yield, snapshots_.store, found, damages, machine_, options_.make_machine);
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
  machine_ = std::move(loaded->machine);
  applied_ = loaded->applied;
  // The machine's own files may be all that there is of the state.
  snapshots_.renew = machine_->durable() && loaded->group.core.base.index;
  recovered_ = std::move(loaded->group.core);
  return true;
}

bool Group::halt_on(const char* what, const Status& failed) {
  world_.tasks.halt(std::string("cannot recover ") + what + ": " + failed.error().message());
  return false;
}

// A damaged file is never served. When other members have the state, it is set aside here, and a
// leader sends it again (recovery.cc).
void Group::machine_failed(const char* what, const Error& error,
                           const raft::Configuration& members) {
  if (discards_machine_) return;
  const std::string reason = what + error.message();
  const raft::Voters voters = raft::voters_of(members);
  const bool others = std::any_of(voters.begin(), voters.end(),
                                  [this](ReplicaId voter) { return voter != options_.self; });
  // This may be the only member, and what is left of the state the only copy.
  if (error.code == Errc::kCorrupt && voters.empty()) {
    return world_.tasks.halt(reason + "; the log does not name the members any more" +
                             kAnyMemberAdvice);
  }
  if (error.code != Errc::kCorrupt) return world_.tasks.halt(reason);
  if (!others) return world_.tasks.halt(reason + kSoleMemberAdvice);
  discards_machine_ = true;
  world_.tasks.spawn("discard", [this, reason](Yield& yield) {
    const Status discarded = machine_->discard(yield);
    if (!discarded) return world_.tasks.halt(reason + "; " + discarded.error().message());
    world_.tasks.restart(reason + "; a leader sends the state again");
  });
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
    if (const Status made = open_snapshots(yield); !made) return halt_on("snapshots", made);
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
    const auto snapshots = snapshots_.store.list(yield);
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

Status Group::open_snapshots(Yield& yield) {
  Status opened = snapshots_.store.open(yield);
  while (!opened && opened.error().code == Errc::kNoSpace) {
    log_.wait_to_begin(yield);
    opened = snapshots_.store.open(yield);
  }
  return opened;
}

// Told at each start until the damage is repaired. Without a leader there is no repair, and a group
// that cannot elect one says only here which disks are the cause.
void Group::tell_damage(const RecoveredGroup& group) {
  damage_ = group.doubt.empty() ? "found at an earlier start" : group.doubt;
  notice("has lost synced data: " + damage_ + "; a leader repairs it up to entry " +
         std::to_string(group.core.hard_state.doubt.until.value) +
         " as soon as a majority with undamaged disks is running");
}

void Group::tell_repair() {
  damage_.clear();
  notice("is repaired: a leader has sent the data that was lost", Notice::Level::kInfo);
}

void Group::start() {
  start_core();
  if (!log_.is_on_disk()) return;
  snapshots_.outbox =
      std::make_unique<SnapshotOutbox>(world_, options_.snapshot_send, outbox_ports());
  snapshots_.inbox =
      std::make_unique<SnapshotInbox>(world_, snapshots_.store, options_.self, inbox_ports());
}

void Group::start_core() {
  plan_replay(*recovered_);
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
  world_.tasks.spawn("apply", [this](Yield& yield) { apply_loop(yield); });
  to_apply_.set();
  set_deadline();
}

void Group::start_snapshots() {
  if (!log_.is_on_disk()) return;
  world_.tasks.spawn("snapshot", [this](Yield& yield) { snapshot_loop(yield); });
  if (snapshots_.renew) snapshots_.wanted.set();
}

// ---- the core ----

std::uint32_t Group::protocol() const {
  return core_ ? core_->configuration_at(core_->commit()).protocol : raft::kFirstProtocol;
}

// Only a majority that has gone back in time elects such a leader.
void Group::halt_contradicted() {
  world_.tasks.halt(
      "the leader of group " + std::to_string(options_.group.value) +
      " contradicts entries that are committed here, up to entry " +
      std::to_string(core_->commit().value) +
      ", so this data directory may have the last copy of acknowledged writes. Keep it: `plumbd "
      "inspect` shows what it has, and `plumbd recover` makes a separate store of it. On an empty "
      "directory the node returns without these writes");
}

raft::Update Group::step(const raft::Event& event) {
  return core_->step(world_.clock.now(), event, world_.trace);
}

void Group::drive(const raft::Event& event) {
  raft::Update update = step(event);
  carry_out(update);
  if (leading_ && !identity()) propose_identity();
  ask_for_replay_limit();
}

bool Group::receive(NodeId from, PeerMessage&& got) {
  const ReplicaId sender =
      std::visit([](const auto& message) { return message.from; }, got.message);
  const Kinship kinship = judge(*core_, identity_.origin.identity, got);
  if (kinship == Kinship::kUnproven || kinship == Kinship::kOther) {
    refuse(from, sender, got, kinship);
    return true;
  }
  if (!is_from(from, sender)) return false;
  if (kinship == Kinship::kTeaches) learn_identity(*got.identity);
  contacts_.heard_at[sender] = world_.clock.now();
  if (got.identity && !*got.identity) identity_.unaware[sender] = leading_;
  if (auto* const message = std::get_if<raft::Message>(&got.message)) {
    // A snapshot's message comes with its state, and not by itself.
    if (message->kind != raft::MessageKind::kSnapshot) drive(raft::Receive{std::move(*message)});
  } else if (auto* const chunk = std::get_if<SnapshotChunk>(&got.message)) {
    if (snapshots_.inbox && chunk->to == options_.self) {
      snapshots_.inbox->arrived(std::move(*chunk));
    }
  } else if (const auto* const ack = std::get_if<SnapshotAck>(&got.message)) {
    if (snapshots_.outbox && ack->to == options_.self) snapshots_.outbox->acknowledged(*ack);
  }
  return true;
}

// A member sends from the node that the configuration lists. A replica that it does not list may
// belong to a configuration that has not arrived here yet, or no longer; the core judges its
// messages. Its node is remembered, because a former member must be told that it has left.
bool Group::is_from(NodeId from, ReplicaId replica) {
  const NodeId listed = raft::node_of(core_->configuration(), replica);
  if (listed && listed != from) return false;
  contacts_.seen_at[replica] = from;
  return true;
}

std::optional<NodeId> Group::node_of(ReplicaId replica) const {
  if (const NodeId listed = raft::node_of(core_->configuration(), replica)) return listed;
  const auto seen = contacts_.seen_at.find(replica);
  return seen == contacts_.seen_at.end() ? std::nullopt : std::optional(seen->second);
}

// The one place where the order of an update's effects is written down. Messages that promise
// nothing leave first, so that a leader's followers work while its own disk does; the others wait
// for their ticket.
void Group::carry_out(raft::Update& update) {
  if (update.contradicted) return halt_contradicted();
  for (raft::Outgoing& outgoing : update.messages) {
    if (outgoing.after <= synced_) {
      send(outgoing.message);
    } else {
      held_.hold(std::move(outgoing));
    }
  }
  if (update.persist) write_down(*update.persist);
  write_identity();
  for (const raft::ReadResult& result : update.reads) finish_read_index(result);
  if (core_->commit() > applied_) to_apply_.set();
  if (leading_ && (core_->role() != raft::Role::kLeader || core_->term() != leading_)) {
    abandon_proposals();
  }
  const Term led =
      std::exchange(leading_, core_->role() == raft::Role::kLeader ? core_->term() : Term());
  if (leading_ != led) {
    needs_space_ = false;
    // The leader before may have had a full disk, too.
    if (log_.is_full())
      make_way_again_at_ = world_.clock.now() + options_.raft.election_timeout * kMakeWayEvery;
  }
  if (!requests_.transfers.empty()) answer_transfers();
  if (!damage_.empty() && !core_->in_doubt()) tell_repair();
  tell_leader();
  set_deadline();
}

void Group::write_down(const raft::Persist& persist) {
  if (persist.hard_state) append(record_of(options_.group, *persist.hard_state));
  if (persist.base) {
    append(record_of(options_.group, *persist.base, persist.keep_tail, identity_.origin));
  }
  LogIndex index = persist.first;
  for (const raft::Entry& entry : persist.entries) {
    append(record_of(options_.group, index, entry));
    index = index.next();
  }
  written_ = persist.ticket;
  log_.sync();
}

void Group::flush_begins() {
  flushing_ = written_;
  if (identity_.stage == Identity::Stage::kWritten) identity_.stage = Identity::Stage::kFlushing;
}

void Group::flushed() {
  synced_ = flushing_;
  if (identity_.stage == Identity::Stage::kFlushing) {
    identity_.stage = Identity::Stage::kDurable;
    to_apply_.set();
  }
  for (const raft::Message& message : held_.release(synced_)) send(message);
  drive(raft::Synced{synced_});
}

void Group::deadline_reached() {
  if (core_->next_deadline() <= world_.clock.now()) return drive(raft::DeadlineReached{});
  set_deadline();
}

void Group::send(const raft::Message& message) {
  // The state that it stands for goes with it, and takes its time.
  if (message.kind == raft::MessageKind::kSnapshot) return snapshots_.outbox->start(message);
  transmit(message);
}

void Group::transmit(const raft::Message& message, std::uint64_t life) {
  const std::optional<NodeId> to = node_of(message.to);
  if (!to) return;
  world_.transport.send(*to, {name_of(message.kind), message.term.value, message.index.value},
                        encode(options_.group, message, identity_.origin.identity, life));
}

void Group::send(const SnapshotChunk& chunk) {
  const std::optional<NodeId> to = node_of(chunk.to);
  if (!to) return;
  world_.transport.send(*to, {kSnapshotChunkName, chunk.content.index.value, chunk.offset},
                        encode(options_.group, chunk, identity_.origin.identity));
}

void Group::send(const SnapshotAck& ack) {
  const std::optional<NodeId> to = node_of(ack.to);
  if (!to) return;
  world_.transport.send(*to, {kSnapshotAckName, ack.transfer, ack.received},
                        encode(options_.group, ack, identity_.origin.identity));
}

}  // namespace plumbline::replica
