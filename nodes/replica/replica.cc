#include "nodes/replica/replica.h"

#include <algorithm>
#include <utility>

#include "nodes/base/marks.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/attendance.h"
#include "nodes/replica/backlog.h"
#include "nodes/replica/codec.h"
#include "nodes/replica/hosted_groups.h"
#include "nodes/replica/lost_files.h"
#include "nodes/replica/own_copy.h"
#include "nodes/replica/port_observer.h"
#include "nodes/world/aside.h"
#include "nodes/world/exists.h"

namespace plumbline::replica {
namespace {

constexpr trace::Kind kForeignMessage{
    "replica.foreign_message",
    "ignores a message from n{a} that is not from a member of its groups"};

// For another member to lead: clients then need not wait for an election.
constexpr Duration kHandOverLimit = seconds(1);
// For a snapshot, which only shortens the next start.
constexpr Duration kSaveLimit = seconds(1);
// For entries that are being written; what was acknowledged is durable anyway.
constexpr Duration kFlushLimit = seconds(5);
constexpr Duration kPoll = milliseconds(2);
constexpr Duration kClearAsideEvery = seconds(1);

std::vector<ReplicaOptions> only(ReplicaOptions options) {
  std::vector<ReplicaOptions> groups;
  groups.push_back(std::move(options));
  return groups;
}

// With what the first group says of their node.
ReplicaOptions on_one_node(ReplicaOptions options, const ReplicaOptions& first) {
  options.empty_disk_is_new = first.empty_disk_is_new;
  options.client_address = first.client_address;
  options.clients_max = first.clients_max;
  options.log = first.log;
  options.log_bytes_max = first.log_bytes_max;
  options.nodes = first.nodes;
  options.protocol = first.protocol;
  // A leader replaces only the replica of the first group.
  options.heals = false;
  if (first.notice) {
    options.notice = [tell = first.notice, id = options.group](const Notice& notice) {
      tell({notice.level, "(group " + std::to_string(id.value) + ") " + notice.text});
    };
  }
  return options;
}

log::Options with_format(log::Options options, const GroupHost* host) {
  options.many_groups = options.many_groups || host != nullptr;
  return options;
}

// It lacks nothing that its leader had committed when it was elected.
bool has_caught_up(const Group& group) {
  const raft::Raft& core = *group.core();
  const raft::Learner* const learner = raft::find_learner(core.configuration(), core.self());
  const bool has_its_place =
      learner != nullptr ? !learner->promote : raft::is_voter(core.configuration(), core.self());
  return has_its_place && !core.in_doubt() && core.leader() &&
         core.term_at(core.commit()) == core.term() &&
         group.applied() >= std::max(core.configuration_index(), core.base().index);
}

bool has_entries(const PeerMessage& got) {
  const auto* const message = std::get_if<raft::Message>(&got.message);
  return message != nullptr && !message->entries.empty();
}

}  // namespace

Replica::Replica(World& world, ReplicaOptions options) : Replica(world, only(std::move(options))) {}

Replica::Replica(World& world, std::vector<ReplicaOptions> groups, GroupHost* host)
    : Replica(HeldSpace::make(world), std::move(groups), host) {}

Replica::Replica(std::shared_ptr<HeldSpace> disk, std::vector<ReplicaOptions> groups,
                 GroupHost* host)
    : disk_(std::move(disk)),
      world_(disk_->world()),
      log_(world_, with_format(groups.at(0).log, host), groups.at(0).notice, log_ports()),
      attendance_(std::make_unique<Attendance>(*disk_, log_)),
      group_host_(host),
      deadlines_(world_, [this](GroupId group) { deadline_reached(group); }) {
  log_.set_bytes_max(groups.front().log_bytes_max);
  if (host != nullptr) {
    ReplicaOptions& node = groups.front();
    node.log = with_format(node.log, host);
    hosted_ = std::make_unique<HostedGroups>(attendance_->world(), log_, *host, node);
    // A fixed group must not refuse commands because hosted ones need a long log.
    node.log_bytes_max = 0;
    attendance_->keep_replicas([host](ReplicaId member) { return host->depends_on(member); });
  }
  const ReplicaOptions first = groups.front();
  for (ReplicaOptions& options : groups) {
    const GroupId id = options.group;
    PLUMB_ASSERT(groups_.count(id) == 0, "two groups have the same number");
    ReplicaOptions own =
        groups.size() == 1 ? std::move(options) : on_one_node(std::move(options), first);
    groups_[id] = std::make_unique<Group>(attendance_->world(), log_, deadlines_, std::move(own));
  }
  first_ = groups_.at(first.group).get();
  const auto state_bytes = [this](NodeId node) {
    return state().bytes() + (group_host_ == nullptr ? 0 : group_host_->bytes_on(node));
  };
  own_copy_ =
      std::make_unique<OwnCopy>(*attendance_, log_,
                                OwnCopy::Ports{.groups = [this] { return all_groups(); },
                                               .find = [this](GroupId id) { return group(id); },
                                               .state_bytes = state_bytes});
  clients_ = std::make_unique<ClientPort>(world_, first_->options(), groups_);
  clients_->add_to_status([this](wire::Status& status) { describe_node(status); });
  world_.tasks.spawn("recover", [this](Yield& yield) { recover(yield); });
}

Replica::~Replica() = default;

NodeLog::Ports Replica::log_ports() {
  NodeLog::Ports ports;
  ports.flush_begins = [this] {
    for (const auto& [id, group] : groups_) group->flush_begins();
    if (hosted_) hosted_->flush_begins();
  };
  ports.flushed = [this] {
    for (const auto& [id, group] : groups_) group->flushed();
    if (hosted_) hosted_->flushed();
    attendance_->advance();
    const bool has_grown =
        std::exchange(segments_seen_, log_.segments_created()) != log_.segments_created();
    if (hosted_ ? has_grown : groups_.size() > 1) free_oldest_segment();
  };
  ports.snapshot_bytes = [this] {
    std::uint64_t bytes = hosted_ ? hosted_->reserve_bytes() : 0;
    for (const auto& [id, group] : groups_) bytes += group->reserve_bytes();
    return bytes;
  };
  ports.shorten = [this] {
    for (const auto& [id, group] : groups_) group->shorten_log();
    if (hosted_) hosted_->shorten_log();
  };
  ports.is_shortening = [this] {
    if (hosted_ && hosted_->is_shortening()) return true;
    return std::any_of(groups_.begin(), groups_.end(),
                       [](const auto& one) { return one.second->is_shortening(); });
  };
  ports.stays_full = [this] {
    for (const auto& [id, group] : groups_) group->disk_stays_full();
    if (hosted_) hosted_->disk_stays_full();
    own_copy_->disk_stays_full();
  };
  return ports;
}

Group* Replica::group(GroupId id) {
  const auto found = groups_.find(id);
  if (found != groups_.end()) return found->second.get();
  return hosted_ ? hosted_->group(id) : nullptr;
}

const Group* Replica::group(GroupId id) const {
  const auto found = groups_.find(id);
  if (found != groups_.end()) return found->second.get();
  return hosted_ ? hosted_->group(id) : nullptr;
}

// With the first one at the front.
std::vector<Group*> Replica::all_groups() const {
  std::vector<Group*> all{first_};
  for (const auto& [id, group] : groups_) {
    if (group.get() != first_) all.push_back(group.get());
  }
  for (const GroupId id : hosted_ ? hosted_->running() : std::vector<GroupId>())
    all.push_back(hosted_->group(id));
  return all;
}

std::string Replica::describe() const {
  if (groups_.size() == 1 && !hosted_) return first_->describe();
  std::string text;
  for (const auto& [id, group] : groups_) {
    text += (text.empty() ? "group " : "; group ") + std::to_string(id.value) + ": ";
    text += group->describe();
  }
  return hosted_ ? text + hosted_->describe() : text;
}

void Replica::recover(Yield& yield) {
  // What is left costs only space.
  if (log_.is_on_disk()) static_cast<void>(Backlog::remove_all(yield, world_.disk));
  if (!attendance_->open(yield, *first_) || !recover_groups(yield)) return;
  if (!attendance_->record_start(yield)) return;
  for (const auto& [id, group] : groups_) {
    group->start();
    if (!group->has_its_own_data(yield)) return;
  }
  start(yield);
}

bool Replica::has_forgotten() const { return attendance_->has_forgotten(); }

std::set<NodeId> Replica::returning_nodes() const { return attendance_->returning_nodes(); }

void Replica::describe_node(wire::Status& status) const {
  if (options().describe) options().describe(status);
  status.set_has_data_aside(attendance_->has_data_aside());
  status.set_waits_to_found(attendance_->waits_to_found());
  for (const Group* const group : all_groups())
    status.set_snapshots_begun(std::max(status.snapshots_begun(), group->lag().snapshots()));
  for (const auto& [node, entries] : hosted_lags()) {
    wire::Status::Lag& lag = *status.add_hosted_lags();
    lag.set_node(node.value);
    lag.set_entries(entries);
  }
}

std::map<NodeId, std::uint64_t> Replica::hosted_lags() const {
  std::map<NodeId, std::uint64_t> lags;
  for (const GroupId id : hosted_ ? hosted_->running() : std::vector<GroupId>()) {
    const raft::Raft& own = *group(id)->core();
    if (own.leading() == nullptr) continue;
    for (const raft::Progress& peer : own.leading()->peers) {
      const NodeId node = raft::node_of(own.configuration(), peer.id);
      if (node) lags[node] += own.last_index().value - peer.match.value;
    }
  }
  return lags;
}

// False: the node halts.
bool Replica::recover_groups(Yield& yield) {
  const auto halt = [this](const std::string& reason) {
    world_.tasks.halt(reason);
    return false;
  };
  if (log_.is_on_disk()) {
    const Status exists = check_log_exists(yield, world_.disk, kLogDirectory, options().group);
    if (!exists) return halt(exists.error().message());
  }
  std::map<GroupId, GroupLog> found;
  auto opened = log_.open(yield, kLogDirectory, [&]() -> log::Replay {
    found.clear();
    for (const auto& [id, group] : groups_) found.emplace(id, GroupLog(id));
    return [&](const log::Record& record) {
      found.try_emplace(record.group, record.group).first->second.take(record);
    };
  });
  if (!opened) {
    Error why = opened.error();
    if (why.reason != Error::Reason::kNewestSegmentLost)
      return halt("cannot recover the log: " + why.message());
    why.detail.insert(0, "cannot recover the log: ");
    attendance_->give_up_log(yield, why);
    return false;
  }
  bool is_empty = true;
  for (const auto& [id, log] : found) {
    is_empty = is_empty && log.empty();
    if (log.is_foreign()) {
      return halt("the log was written by another version of the program; start that version");
    }
    if (groups_.count(id) != 0 || (hosted_ && log.replica())) continue;
    return halt("the log has entries of group " + std::to_string(id.value) +
                ", but this node was started without it; start it with all of its groups");
  }
  if (const Status renamed = rename_old_directory(yield); !renamed) {
    return halt("cannot rename the directory of the snapshots: " + renamed.error().message());
  }
  attendance_->identify(found.at(first_->options().group));
  if (hosted_ && !hosted_->recover(yield, found, opened->damages)) return false;
  for (const auto& [id, group] : groups_) {
    if (!group->recover(yield, found.at(id), damages_of(id, opened->damages), is_empty))
      return false;
  }
  marks::may_stall(yield, "replica.before_recovery_is_durable");
  // Recovery's decisions are durable before any message leaves.
  const Status written = log_.write_recovered(yield);
  return written || halt("cannot recover the log: " + written.error().message());
}

// When a node could have one group only, its snapshots had the directory of group 1, whatever the
// number of the group was.
Status Replica::rename_old_directory(Yield& yield) {
  if (groups_.count(GroupId(1)) != 0 || !log_.is_on_disk()) return {};
  const std::string own = Group::snapshot_directory(first_->options().group);
  const Result<bool> is_renamed = folder_exists(yield, world_.disk, own);
  if (!is_renamed) return is_renamed.error();
  if (*is_renamed) return {};
  const Status renamed = world_.disk.rename(yield, kSnapshotDirectory, own);
  if (renamed) return world_.disk.sync_directory(yield, "");
  return renamed.error().code == Errc::kNotFound ? Status() : renamed;
}

void Replica::start(Yield& yield) {
  attendance_->set_receiver([this](NodeId from, BytesView payload) { receive(from, payload); });
  if (std::any_of(groups_.begin(), groups_.end(), [](const auto& one) {
        return one.second->options().raft.grace() > Duration();
      })) {
    world_.transport.set_close_handler([this](NodeId peer) {
      for (const auto& [id, group] : groups_) group->connection_closed(peer);
      if (hosted_) hosted_->connection_closed(peer);
    });
  }
  log_.start();
  for (const auto& [id, group] : groups_) group->start_applying();
  // Data may be an old copy, which no client must see or change.
  // The only founder opens its port when it can serve, because scripts take that for the sign.
  const bool founds_alone = options().members.size() == 1 && !options().needs_confirmation;
  const bool opens_later = first_->identity() || (attendance_->waits_to_found() && founds_alone);
  if (!opens_later) clients_->start();
  for (const auto& [id, group] : groups_) group->start_snapshots();
  if (hosted_) hosted_->start();
  attendance_->call_roll(yield);
  if (!attendance_->takes_part()) return;
  // After the messages that have waited, which may come from a leader.
  world_.tasks.call_at(world_.clock.now(), [this] {
    for (const auto& [id, group] : groups_) deadline_reached(id);
  });
  if (opens_later) clients_->start();
  clear_aside(yield);
}

// A replica that takes itself for the only voter needs no message to become leader.
void Replica::deadline_reached(GroupId group) {
  if (attendance_->has_called_roll() && attendance_->takes_part()) {
    groups_.at(group)->deadline_reached();
  }
}

bool Replica::is_whole() const {
  return std::ranges::all_of(all_groups(), [](const Group* one) { return has_caught_up(*one); }) &&
         (group_host_ == nullptr || group_host_->is_whole());
}

// What was set aside goes only when other members have replaced it. A failure costs only space.
void Replica::clear_aside(Yield& yield) {
  if (!log_.is_on_disk()) return;
  const Result<bool> has_aside = folder_exists(yield, world_.disk, kAsideDirectory);
  if (has_aside && !*has_aside) return;
  if (core()->configuration().seats.size() == 1) return;
  do {
    world_.tasks.sleep_until(yield, world_.clock.now() + kClearAsideEvery);
  } while (!is_whole() || !disk_->release_all(yield) || !remove_set_aside(yield, world_.disk));
  if (options().notice) {
    options().notice(
        {Notice::Level::kInfo, "is whole again, and has removed what it had set aside"});
  }
}

void Replica::receive(NodeId from, BytesView payload) {
  std::optional<PeerMessage> got = decode_peer(payload);
  if (got ? own_copy_->is_frozen() && has_entries(*got) : own_copy_->receive(from, payload)) return;
  if (hosted_ && !(got && groups_.contains(got->group))) {
    const bool taken =
        got ? hosted_->receive(from, std::move(*got)) : hosted_->receive(from, payload);
    if (!taken) world_.trace.emit(kForeignMessage, from.value);
    return;
  }
  Group* const to = got ? group(got->group) : nullptr;
  if (to == nullptr || !to->receive(from, std::move(*got))) {
    world_.trace.emit(kForeignMessage, from.value);
  }
}

// A group that writes little would otherwise keep all segments since its last entries.
void Replica::free_oldest_segment() {
  for (const GroupId id : log_.groups_in_oldest_segment()) {
    if (!groups_.contains(id)) continue;
    Group& group = *groups_.at(id);
    if (log_.bytes() >= group.shared_log_bytes_max()) group.leave_oldest_segment();
  }
}

void Replica::wind_down(UniqueFunction<void()> done) {
  const auto all = [this](const auto& is_done) {
    bool result = true;
    for (const auto& [id, group] : groups_) result = (!group->core() || is_done(*group)) && result;
    return result;
  };
  world_.tasks.spawn("wind down", [this, all, done = std::move(done)](Yield& yield) mutable {
    const auto wait = [&](Duration limit, const auto& is_done, const auto& is_done_for_hosted) {
      const Instant end = world_.clock.now() + limit;
      while (world_.clock.now() < end) {
        const bool hosted_are_done = !hosted_ || ((*hosted_).*is_done_for_hosted)();
        if (all(is_done) && hosted_are_done) return;
        world_.tasks.sleep_until(yield, world_.clock.now() + kPoll);
      }
    };
    wait(
        kHandOverLimit, [](Group& group) { return group.hand_over(); }, &HostedGroups::hand_over);
    marks::may_stall(yield, "replica.handed_over");
    // Not earlier, because the other members send their commands to a leader as its clients.
    PortObserver* const front = clients_->observer();
    if (front != nullptr) front->send_clients_away();
    const auto has_finished = [front](Group& group) {
      return group.save_machine() && (front == nullptr || front->clients_have_left());
    };
    wait(kSaveLimit, has_finished, &HostedGroups::save_machines);
    wait(
        kFlushLimit, [](Group& group) { return group.has_flushed(); }, &HostedGroups::has_flushed);
    const Instant end = world_.clock.now() + kSaveLimit;
    while (!all([](Group& group) { return group.replay().note_stop(); }) &&
           world_.clock.now() < end) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kPoll);
    }
    done();
  });
}

}  // namespace plumbline::replica
