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
    : Group(node.world, node.log, node.deadlines, hosted_options(node, group, self), this),
      node_(node) {}

bool HostedGroup::open_found(Yield& yield, const GroupLog& found,
                             const std::vector<log::Damage>& damages, bool has_files) {
  if (!open_machine(yield, found)) return false;
  in_engine_ = saved_ = machine()->durable().value();
  if (has_files || !saved_ || saved_ < found.base().index) {
    files_ = Files::kSome;
    if (const Status made = snapshots().open(yield); !made) return halt_on("snapshots", made);
  }
  set_origin(found.origin());
  const std::shared_ptr<machine::Machine> own = machine();
  if (!continue_from(yield, found, damages)) return false;
  if (machine() != own) defer_snapshot(own, saved_);
  return true;
}

// The log begins after the first entry, so that a later member receives the state as a snapshot.
bool HostedGroup::open_new(Yield& yield, const std::optional<Birth>& birth) {
  if (!open_machine(yield, GroupLog(options().group))) return false;
  in_engine_ = saved_ = machine()->durable().value();
  if (!birth) {
    begin_at({});
    return true;
  }
  if (saved_ != kBirthIndex) {
    node_.world.tasks.halt("group " + std::to_string(options().group.value) +
                           " is new in the log, but its state has entry " +
                           std::to_string(saved_.value) + "; replace this node as a new member");
    return false;
  }
  sleep_.campaigns = birth->campaigns;
  set_origin({.identity = birth->identity});
  begin_at(first_base(birth->members));
  return true;
}

void HostedGroup::run() {
  start_core();
  count_entries(LogIndex());
  if (has_files()) node_.saver.include(options().group);
  node_.report_change(options().group);
  tell_leader();
  queue_wake_up();
  queue_to_apply();
  machine()->begin();
}

void HostedGroup::stop() {
  stop_core();
  SnapshotInbox* const inbox = snapshots().inbox();
  if (inbox != nullptr && inbox->is_running()) inbox->partial_removed();
  node_.entry_bytes -= std::exchange(entry_bytes_, 0);
  ++users_;
  node_.world.tasks.call_at(node_.world.clock.now(), [this] {
    requests().end_all();
    --users_;
  });
}

bool HostedGroup::may_be_destroyed() const {
  return users_ == 0 && !is_in_use() && !node_.sending.contains(options().group);
}

// All groups share the engine, so this one cannot discard its files.
void HostedGroup::give_up_machine(const char* what, const Error& error,
                                  const raft::Configuration& /*members*/) {
  const char* const advice = error.code == Errc::kCorrupt ? kAnyMemberAdvice : "";
  node_.world.tasks.halt("group " + std::to_string(options().group.value) + ": " + what +
                         error.message() + advice);
}

bool HostedGroup::deliver(NodeId from, PeerMessage&& message) {
  if (const auto* chunk = std::get_if<SnapshotChunk>(&message.message)) open_inbox(*chunk);
  wake_for(from, message);
  return has_stopped() || receive(from, std::move(message));
}

// The core stores the entry like any other, and elects a leader by it after an election timeout.
void HostedGroup::force_members(const raft::Configuration& members, ReplicaId lost, Term term) {
  raft::Message message;
  message.from = lost;
  message.to = options().self;
  message.term = term;
  message.index = core()->last_index();
  message.log_term = core()->term_at(message.index);
  message.entries.push_back({term, raft::EntryKind::kConfiguration, raft::encode(members)});
  wake(/*first=*/false);
  drive(raft::Receive{std::move(message)});
}

void HostedGroup::begin_update(const raft::Update& update) {
  if (const auto& persist = update.persist; persist && (persist->base || persist->first)) {
    count_entries(persist->base ? LogIndex() : persist->first);
  }
}

void HostedGroup::end_update() {
  tell_leader();
  set_deadline_unless_parked();
  queue_to_apply();
}

void HostedGroup::write_record(const log::Record& record) {
  if (core() != nullptr) node_.written.insert(options().group);
  if (record.kind != log::RecordKind::kHardState) return node_.log.append(record);
  log::Record own = record;
  own.replica = options().self;
  node_.log.append(own);
}

void HostedGroup::send_message(const raft::Message& message) {
  if (message.kind == raft::MessageKind::kSnapshot) return send_snapshot(message);
  transmit(message, node_.neighbours.own_life());
}

// To the host. An operator would get thousands of lines when a node fails.
void HostedGroup::tell_leader() {
  const LogIndex members = core()->configuration_index();
  const Reported now{core()->leader(), leading_term(), members, members <= core()->commit()};
  if (std::exchange(reported_, now) == now) return;
  for (const raft::Seat& seat : core()->configuration().seats) node_.neighbours.add(seat.node);
  node_.report_change(options().group);
}

// The log has changed from this entry on.
void HostedGroup::count_entries(LogIndex from) {
  const std::uint64_t before = entry_bytes_;
  if (from <= counted_) {
    entry_bytes_ = 0;
    counted_ = core()->base().index;
  }
  while (counted_ < core()->last_index()) {
    counted_ = counted_.next();
    entry_bytes_ += core()->entry(counted_).payload.size() + kEntryMemoryBytes;
  }
  node_.entry_bytes = node_.entry_bytes - before + entry_bytes_;
  if (before == 0 && entry_bytes_ > 0) node_.saver.include(options().group);
}

// Groups without a quorum may hold all of the memory, and must not stop the others.
bool HostedGroup::is_over_limit() const {
  return node_.entry_bytes >= node_.options.entry_bytes_max && applied() < core()->last_index();
}

// The engine may flush at any time, so a snapshot replaces the state only when the log durably
// begins after it.
bool HostedGroup::can_apply() const {
  if (has_stopped()) return false;
  return applied() < last_to_apply() && core()->base().index <= last_to_apply();
}

void HostedGroup::queue_to_apply() {
  if (to_be_applied_ || !can_apply()) return;
  to_be_applied_ = true;
  node_.to_apply.push(options().group);
}

void HostedGroup::apply_next(Yield& yield) {
  // The queue may still have the number of an earlier replica of this group.
  if (std::exchange(is_applying_, true)) return;
  ++users_;
  const Status status = can_apply() ? apply_or_replace(yield) : Status();
  --users_;
  ++changes_;
  if (!status) return give_up_machine("cannot apply the log: ", status.error(), {});
  in_engine_ = applied();
  to_be_applied_ = is_applying_ = false;
  requests().answer_reads_up_to(applied());
  queue_to_apply();
}

Status HostedGroup::apply_or_replace(Yield& yield) {
  if (applied() >= core()->base().index) {
    Status status = apply_batch(yield);
    node_.saver.note_applied(applied().value - in_engine_.value, snapshots().take_applied_bytes());
    return status;
  }
  Status replaced = replace_state_in_engine(yield);
  if (replaced) node_.saver.save();
  return replaced;
}

}  // namespace plumbline::replica
