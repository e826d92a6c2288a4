#include "nodes/replica/hosted_group.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/replica/hosting.h"
#include "nodes/replica/lost_files.h"

namespace plumbline::replica {
namespace {

// What an entry takes in memory beside its payload, about.
constexpr std::uint64_t kEntryMemoryBytes = 72;

// Only what a group needs, because each has a copy.
ReplicaOptions hosted_options(const Hosting& node, GroupId group, ReplicaId self) {
  const ReplicaOptions& all = node.options;
  return {.group = group,
          .self = self,
          .raft = all.raft,
          .log = all.log,
          .session_idle_entries = all.session_idle_entries,
          .open_proposals_max = all.open_proposals_max,
          .apply_batch = all.apply_batch,
          .snapshot_send = all.snapshot_send,
          .notice =
              [&all, group](const Notice& notice) {
                if (!all.notice) return;
                all.notice(
                    {notice.level, "(group " + std::to_string(group.value) + ") " + notice.text});
              },
          .store = all.store,
          .make_machine = [&node, group] { return node.host.make_machine(group); },
          .frees_space = all.frees_space};
}

raft::SnapshotMeta first_base(std::vector<raft::Seat> members) {
  std::sort(members.begin(), members.end(),
            [](const raft::Seat& a, const raft::Seat& b) { return a.id < b.id; });
  raft::Configuration first{.next_id = members.back().id.next()};
  for (const raft::Seat& seat : members) {
    first.voters.push_back(seat.id);
    first.seats.push_back(seat);
  }
  return {kBirthIndex, Term(1), first, kBirthIndex};
}

}  // namespace

HostedGroup::HostedGroup(Hosting& node, GroupId group, ReplicaId self)
    : Group(node.world, node.log, node.deadlines, hosted_options(node, group, self)), node_(node) {}

bool HostedGroup::open_found(Yield& yield, const GroupLog& found,
                             const std::vector<log::Damage>& damages, bool has_files) {
  if (!open_machine(yield, found)) return false;
  in_engine_ = saved_ = machine_->durable().value();
  if (has_files || !saved_ || saved_ < found.base().index) {
    files_ = Files::kSome;
    if (const Status made = open_snapshots(yield); !made) return halt_on("snapshots", made);
  }
  identity_.origin = found.origin();
  if (identity()) identity_.stage = Identity::Stage::kDurable;
  const std::shared_ptr<machine::Machine> own = machine_;
  if (!continue_from(yield, found, damages)) return false;
  if (machine_ == own) return true;
  // A snapshot was loaded. It replaces the state like one that has just arrived.
  const raft::SnapshotMeta& loaded = recovered_->snapshot;
  snapshots_.incoming.emplace(log::SnapshotId{loaded.index, loaded.term},
                              std::exchange(machine_, own));
  applied_ = saved_;
  return true;
}

// The log begins after the first entry, so that a later member receives the state as a snapshot.
bool HostedGroup::open_new(Yield& yield, const std::optional<Birth>& birth) {
  if (!open_machine(yield, GroupLog(options_.group))) return false;
  applied_ = in_engine_ = saved_ = machine_->durable().value();
  recovered_.emplace();
  if (!birth) return true;
  if (saved_ != kBirthIndex) {
    world_.tasks.halt("group " + std::to_string(options_.group.value) +
                      " is new in the log, but its state has entry " +
                      std::to_string(saved_.value) + "; replace this node as a new member");
    return false;
  }
  recovered_->hard_state = {.term = Term(1), .commit = kBirthIndex};
  recovered_->snapshot = recovered_->base = first_base(birth->members);
  identity_.origin.identity = birth->identity;
  if (identity()) identity_.stage = Identity::Stage::kDurable;
  sleep_.campaigns = birth->campaigns;
  append(record_of(options_.group, recovered_->hard_state));
  append(record_of(options_.group, recovered_->base, /*keep_tail=*/false, identity_.origin));
  return true;
}

void HostedGroup::run() {
  start_core();
  count_entries(LogIndex());
  if (has_files()) node_.saver.include(options_.group);
  node_.report_change(options_.group);
  tell_leader();
  queue_wake_up();
  queue_to_apply();
  machine_->begin();
}

void HostedGroup::stop() {
  stopped_ = true;
  node_.entry_bytes -= std::exchange(entry_bytes_, 0);
  ++users_;
  world_.tasks.call_at(world_.clock.now(), [this] {
    end_requests();
    --users_;
  });
}

void HostedGroup::end_requests() {
  abandon_proposals();
  Requests open = std::exchange(requests_, {});
  for (auto& [cookie, read] : open.reads) read.done({.how = Ended::kNotLeader});
  for (auto& [index, read] : open.reads_at_index) read.done({.how = Ended::kNotLeader});
  for (auto& [index, done] : open.waits) done({.how = Ended::kUnknown});
  for (Done& done : open.transfers) done({.how = Ended::kUnknown});
}

bool HostedGroup::may_be_destroyed() const {
  const bool receives = snapshots_.inbox && snapshots_.inbox->is_running();
  return users_ == 0 && !receives && !node_.sending.contains(options_.group) &&
         reads_in_machine_ == 0;
}

// All groups share the engine, so this one cannot discard its files.
void HostedGroup::machine_failed(const char* what, const Error& error,
                                 const raft::Configuration& /*members*/) {
  const char* const advice = error.code == Errc::kCorrupt ? kAnyMemberAdvice : "";
  world_.tasks.halt("group " + std::to_string(options_.group.value) + ": " + what +
                    error.message() + advice);
}

bool HostedGroup::deliver(NodeId from, PeerMessage&& message) {
  if (const auto* chunk = std::get_if<SnapshotChunk>(&message.message)) open_inbox(*chunk);
  wake_for(from, message);
  return stopped_ || receive(from, std::move(message));
}

// The core stores the entry like any other, and elects a leader by it after an election timeout.
void HostedGroup::force_members(const raft::Configuration& members, ReplicaId lost, Term term) {
  raft::Message message;
  message.from = lost;
  message.to = options_.self;
  message.term = term;
  message.index = core_->last_index();
  message.log_term = core_->term_at(message.index);
  message.entries.push_back({term, raft::EntryKind::kConfiguration, raft::encode(members)});
  wake(/*first=*/false);
  drive(raft::Receive{std::move(message)});
}

raft::Update HostedGroup::step(const raft::Event& event) {
  if (stopped_) return {.refusal = raft::Refusal::kNotLeader};
  ++changes_;
  return Group::step(event);
}

void HostedGroup::carry_out(raft::Update& update) {
  if (stopped_) return;
  if (const auto& persist = update.persist; persist && (persist->base || persist->first)) {
    count_entries(persist->base ? LogIndex() : persist->first);
  }
  Group::carry_out(update);
  queue_to_apply();
}

void HostedGroup::append(const log::Record& record) {
  if (stopped_) return;
  if (core_) node_.written.insert(options_.group);
  if (record.kind != log::RecordKind::kHardState) return log_.append(record);
  log::Record own = record;
  own.replica = options_.self;
  log_.append(own);
}

void HostedGroup::send(const raft::Message& message) {
  if (stopped_) return;
  if (message.kind == raft::MessageKind::kSnapshot) return send_snapshot(message);
  transmit(message, node_.neighbours.own_life());
}

// To the host. An operator would get thousands of lines when a node fails.
void HostedGroup::tell_leader() {
  const LogIndex members = core_->configuration_index();
  const Reported now{core_->leader(), leading_, members, members <= core_->commit()};
  if (std::exchange(reported_, now) == now) return;
  for (const raft::Seat& seat : core_->configuration().seats) node_.neighbours.add(seat.node);
  node_.report_change(options_.group);
}

// The log has changed from this entry on.
void HostedGroup::count_entries(LogIndex from) {
  const std::uint64_t before = entry_bytes_;
  if (from <= counted_) {
    entry_bytes_ = 0;
    counted_ = core_->base().index;
  }
  while (counted_ < core_->last_index()) {
    counted_ = counted_.next();
    entry_bytes_ += core_->entry(counted_).payload.size() + kEntryMemoryBytes;
  }
  node_.entry_bytes = node_.entry_bytes - before + entry_bytes_;
  if (before == 0 && entry_bytes_ > 0) node_.saver.include(options_.group);
}

// Groups without a quorum may hold all of the memory, and must not stop the others.
bool HostedGroup::log_is_long() const {
  return node_.entry_bytes >= node_.options.entry_bytes_max && applied_ < core_->last_index();
}

// The engine may flush at any time, so a snapshot replaces the state only when the log durably
// begins after it.
bool HostedGroup::can_apply() const {
  if (stopped_) return false;
  return applied_ < last_to_apply() && core_->base().index <= last_to_apply();
}

void HostedGroup::queue_to_apply() {
  if (to_be_applied_ || !can_apply()) return;
  to_be_applied_ = true;
  node_.to_apply.push(options_.group);
}

void HostedGroup::apply_next(Yield& yield) {
  // The queue may still have the number of an earlier replica of this group.
  if (std::exchange(is_applying_, true)) return;
  ++users_;
  const Status applied = can_apply() ? apply_or_replace(yield) : Status();
  --users_;
  ++changes_;
  if (!applied) return machine_failed("cannot apply the log: ", applied.error(), {});
  in_engine_ = applied_;
  to_be_applied_ = is_applying_ = false;
  answer_reads_up_to(applied_);
  queue_to_apply();
}

Status HostedGroup::apply_or_replace(Yield& yield) {
  if (applied_ >= core_->base().index) {
    Status applied = apply_batch(yield);
    node_.saver.note_applied(applied_.value - in_engine_.value,
                             std::exchange(snapshots_.applied_bytes, 0));
    return applied;
  }
  const fiber::Lock lock(applying_, yield);
  if (!replace_machine(yield)) return Errc::kInvalid;
  // Reads of later entries wait until the engine has the new state.
  const LogIndex loaded = std::exchange(applied_, in_engine_);
  Status ended = end_batch(yield, loaded);
  applied_ = loaded;
  node_.saver.save();
  return ended;
}

}  // namespace plumbline::replica
