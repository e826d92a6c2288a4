// How hosted groups begin and end, and how a start finds them. One fiber does this for all groups,
// so that many of them share a flush of the engine and a sync of the log.

#include <algorithm>
#include <charconv>
#include <string_view>

#include "nodes/base/marks.h"
#include "nodes/replica/hosted_groups.h"
#include "nodes/replica/hosting.h"
#include "nodes/replica/lost_files.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kGroupRuns{"replica.group_runs", "runs group {a} as r{b}"};
constexpr trace::Kind kGroupEnded{"replica.group_ended",
                                  "has ended its replicas of group {a}, up to r{b}"};
const trace::Probe kGroupJoined{"replica.group_joined", trace::Probe::Need::kOptional};
const trace::Probe kNotRevived{"replica.message_for_ended_group", trace::Probe::Need::kOptional};

constexpr std::size_t kEarlyMessagesMax = 1024;
constexpr std::size_t kOpenedAtOnce = 256;
constexpr Duration kEndAgainAfter = milliseconds(5);

// Zero if this is not the name of a directory of snapshots.
GroupId group_of_directory(std::string_view name) {
  GroupId id;
  std::from_chars(name.data() + (name.rfind('-') + 1), name.data() + name.size(), id.value);
  return Group::snapshot_directory(id) == name ? id : GroupId();
}

// The engine is not set aside for a leader to repair, because it may hold groups without another
// replica. Returns false.
bool halt_for_states(World& world, const Error& error) {
  world.tasks.halt("cannot recover the states of the groups: " + error.message() +
                   (error.code == Errc::kCorrupt ? kAnyMemberAdvice : ""));
  return false;
}

}  // namespace

bool HostedGroups::may_begin(GroupId id, ReplicaId self) const {
  const auto ended = ended_.find(id);
  return id && self && !has(id) && !ending_.contains(id) &&
         (ended == ended_.end() || ended->second < self);
}

bool HostedGroups::begin(Birth birth) {
  const auto own =
      std::find_if(birth.members.begin(), birth.members.end(),
                   [this](const raft::Seat& seat) { return seat.node == node_->world.self; });
  if (own == birth.members.end() || !may_begin(birth.group, own->id)) return false;
  for (const raft::Seat& seat : birth.members) node_->neighbours.add(seat.node);
  Beginning& beginning = beginning_[birth.group];
  beginning.self = own->id;
  beginning.birth = std::move(birth);
  to_begin_or_end_.set();
  return true;
}

void HostedGroups::end(GroupId id, ReplicaId up_to) {
  if (!up_to || replica_of(id) > up_to) return;
  ended_[id] = std::max(ended_[id], up_to);
  beginning_.erase(id);
  early_.erase(id);
  std::unique_ptr<HostedGroup>& ending = ending_[id];
  if (auto running = node_->running.extract(id)) {
    ending = std::move(running.mapped());
    ending->stop();
  }
  to_begin_or_end_.set();
}

// A candidate may need the vote of a member that has missed the beginning of the group.
void HostedGroups::receive_for_unknown(NodeId from, PeerMessage&& message) {
  using enum raft::MessageKind;
  auto* const m = std::get_if<raft::Message>(&message.message);
  if (m == nullptr || (m->kind != kAppend && m->kind != kPreVote && m->kind != kVote)) return;
  const GroupId id = message.group;
  if (!has(id)) {
    if (!may_begin(id, m->to)) return node_->world.trace.reached(kNotRevived);
    if (node_->host.may_join(id, m->to) && may_begin(id, m->to)) {
      node_->world.trace.reached(kGroupJoined);
      beginning_[id].self = m->to;
      to_begin_or_end_.set();
    }
  }
  m->entries = {};  // as a heartbeat it takes little memory
  if (early_.size() >= marks::limit("hosted.one_early_message", kEarlyMessagesMax, 1))
    early_.erase(early_.begin());
  early_.insert_or_assign(id, std::pair(from, std::move(message)));
}

bool HostedGroups::recover(Yield& yield, const std::map<GroupId, GroupLog>& found,
                           const std::vector<log::Damage>& damages) {
  for (const auto& [id, log] : found) note_found(id, log, !damages_of(id, damages).empty());
  const std::map<GroupId, Beginning> in_log = beginning_;
  for (const auto& [id, member] : in_log) {
    const Status exists =
        check_state_exists(yield, node_->world.disk, node_->options, id, member.self, found.at(id));
    if (!exists) return halt_for_states(node_->world, exists.error());
  }
  if (!open_host(yield)) return false;
  const Result<std::set<GroupId>> with_files = find_files(yield, found);
  if (!with_files) {
    node_->world.tasks.halt("cannot recover snapshots: " + with_files.error().message());
    return false;
  }
  for (const auto& [id, member] : in_log) {
    const std::vector<log::Damage> own = damages_of(id, damages);
    if (has(id)) {
      opened_.push_back(std::make_unique<HostedGroup>(*node_, id, member.self));
      if (!opened_.back()->open_found(yield, found.at(id), own, with_files->contains(id)))
        return false;
    } else if (!own.empty()) {
      // The log cannot be written before this. The host has found the reason on its disk.
      write_end(id, ended_.at(id));
    }
  }
  return true;
}

void HostedGroups::note_found(GroupId id, const GroupLog& found, bool is_damaged) {
  const ReplicaId self = found.replica();
  if (!self) {
    ended_[id] = kAllReplicas;  // the number of a fixed group
  } else if (found.has_ended()) {
    ended_[id] = self;
    if (is_damaged || found.last_index()) write_end(id, self);
  } else if (!is_damaged && found.is_torn_beginning()) {
    // It has promised nothing, and may begin again.
    ended_[id] = self.previous();
  } else {
    beginning_[id].self = self;
  }
}

bool HostedGroups::open_host(Yield& yield) {
  Status opened = node_->host.open(yield);
  while (!opened && opened.error().code == Errc::kNoSpace) {
    node_->log.wait_to_begin(yield);
    opened = node_->host.open(yield);
  }
  return opened || halt_for_states(node_->world, opened.error());
}

// The groups that have a directory of snapshots. Removes those that no log needs.
Result<std::set<GroupId>> HostedGroups::find_files(Yield& yield,
                                                   const std::map<GroupId, GroupLog>& found) {
  const auto names = node_->world.disk.list(yield, "");
  if (!names) return names.error();
  std::set<GroupId> groups;
  for (const std::string& name : *names) {
    const GroupId id = group_of_directory(name);
    if (!id) continue;
    if (found.contains(id) && !found.at(id).has_ended()) {
      groups.insert(id);
    } else if (const Status removed = node_->remove_files(yield, id); !removed) {
      return removed.error();
    }
  }
  return groups;
}

// The hard state stays in the log for ever. The base frees the entries.
void HostedGroups::write_end(GroupId id, ReplicaId up_to) {
  node_->log.append(
      {.group = id, .kind = log::RecordKind::kHardState, .replica = up_to, .ended = true});
  node_->log.append({.group = id, .kind = log::RecordKind::kBase});
}

// False: the node halts.
bool HostedGroups::begin_and_end(Yield& yield) {
  const std::map<GroupId, ReplicaId> ends = ready_to_end();
  const std::map<GroupId, Beginning> beginnings = beginning_;
  const auto is_birth = [](const auto& one) { return one.second.birth.has_value(); };
  const bool writes = !ends.empty() || std::any_of(beginnings.begin(), beginnings.end(), is_birth);
  if (writes) save_engine(yield);
  for (const auto& [id, up_to] : ends) {
    ending_.at(id).reset();
    write_end(id, up_to);
  }
  for (const auto& [id, beginning] : beginnings) {
    if (!has(id)) continue;
    opened_.push_back(std::make_unique<HostedGroup>(*node_, id, beginning.self));
    if (!opened_.back()->open_new(yield, beginning.birth)) return false;
    if (opened_.size() % kOpenedAtOnce == 0)
      node_->world.tasks.sleep_until(yield, node_->world.clock.now());
  }
  if (writes) sync_log(yield);
  run_opened();
  return std::all_of(ends.begin(), ends.end(),
                     [&](const auto& end) { return finish_end(yield, end.first, end.second); });
}

std::map<GroupId, ReplicaId> HostedGroups::ready_to_end() {
  std::map<GroupId, ReplicaId> ready;
  for (const auto& [id, group] : ending_) {
    if (group == nullptr || group->may_be_destroyed()) ready[id] = ended_.at(id);
  }
  if (ready.size() < ending_.size()) {
    node_->world.tasks.call_at(node_->world.clock.now() + kEndAgainAfter,
                               [this] { to_begin_or_end_.set(); });
  }
  return ready;
}

void HostedGroups::run_opened() {
  for (std::unique_ptr<HostedGroup>& opened : std::exchange(opened_, {})) {
    const GroupId id = opened->options().group;
    if (beginning_.erase(id) == 0) continue;  // it has ended meanwhile
    HostedGroup& group = *(node_->running[id] = std::move(opened));
    node_->world.trace.emit(kGroupRuns, id.value, group.options().self.value);
    group.run();
    if (auto early = early_.extract(id))
      group.deliver(early.mapped().first, std::move(early.mapped().second));
  }
}

bool HostedGroups::finish_end(Yield& yield, GroupId id, ReplicaId written) {
  const Status removed = node_->remove_files(yield, id);
  if (!removed && removed.error().code != Errc::kNoSpace) {
    node_->world.tasks.halt("cannot remove old snapshots: " + removed.error().message());
    return false;
  }
  if (!removed || ended_.at(id) != written) {
    to_begin_or_end_.set();
    return true;
  }
  ending_.erase(id);
  node_->world.trace.emit(kGroupEnded, id.value, written.value);
  node_->host.ended(id);
  return true;
}

void HostedGroups::save_engine(Yield& yield) {
  durable_.clear();
  save([this] { durable_.set(); });
  durable_.wait(yield);
}

void HostedGroups::sync_log(Yield& yield) {
  durable_.clear();
  log_sync_ = Wait::kAsked;
  node_->log.sync();
  durable_.wait(yield);
}

}  // namespace plumbline::replica
