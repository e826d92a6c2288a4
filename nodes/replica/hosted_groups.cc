#include "nodes/replica/hosted_groups.h"

#include <algorithm>

#include "nodes/base/marks.h"
#include "nodes/replica/hosting.h"

namespace plumbline::replica {
namespace {

constexpr std::size_t kBatchesAtOnce = 16;
constexpr std::size_t kHandOversMax = 256;
constexpr std::size_t kDescribedMax = 64;
// What a group takes of a short segment: its checkpoint, its row, and a new base.
constexpr std::uint64_t kReserveBytesPerGroup = 1024;

}  // namespace

HostedGroups::HostedGroups(World& world, NodeLog& log, GroupHost& host,
                           const ReplicaOptions& options)
    : node_(std::make_unique<Hosting>(world, log, host, options)) {
  PLUMB_ASSERT(log.is_on_disk() && options.appliers > 0);
}

HostedGroups::~HostedGroups() = default;

Group* HostedGroups::group(GroupId id) const { return node_->find(id); }

const HostedGroup* HostedGroups::running_or_ending(GroupId id) const {
  const auto ending = ending_.find(id);
  return ending == ending_.end() ? node_->find(id) : ending->second.get();
}

ReplicaId HostedGroups::replica_of(GroupId id) const {
  if (const Group* const running = group(id)) return running->options().self;
  const auto found = beginning_.find(id);
  return found == beginning_.end() ? ReplicaId() : found->second.self;
}

std::vector<GroupId> HostedGroups::running() const {
  std::vector<GroupId> all;
  all.reserve(node_->running.size());
  for (const auto& [id, group] : node_->running) all.push_back(id);
  return all;
}

void HostedGroups::force_members(GroupId id, const raft::Configuration& members, ReplicaId lost,
                                 Term term) {
  node_->find(id)->force_members(members, lost, term);
}

void HostedGroups::wake_early(GroupId id) {
  if (HostedGroup* const group = node_->find(id)) group->wake_early();
}

void HostedGroups::save(UniqueFunction<void()> done) { node_->saver.save(std::move(done)); }

std::uint64_t HostedGroups::entry_bytes() const { return node_->entry_bytes; }

void HostedGroups::start() {
  started_ = true;
  run_opened();
  node_->neighbours.start();
  node_->saver.start();
  Tasks& tasks = node_->world.tasks;
  for (std::uint32_t i = 0; i < node_->options.appliers; ++i) {
    tasks.spawn("apply groups", [this](Yield& yield) { apply_loop(yield); });
  }
  tasks.spawn("begin and end groups", [this](Yield& yield) {
    do {
      to_begin_or_end_.wait(yield);
      to_begin_or_end_.clear();
    } while (begin_and_end(yield));
  });
  node_->host.started();
}

// One batch of each group in turn. Other fibers run between two batches of the same group,
// because one of them may wait to capture its state.
void HostedGroups::apply_loop(Yield& yield) {
  const Duration pause = node_->options.apply_pause;
  World& world = node_->world;
  std::vector<GroupId> applied;
  while (const std::optional<GroupId> id = node_->to_apply.pop(yield)) {
    const bool again = std::find(applied.begin(), applied.end(), *id) != applied.end();
    if (again || applied.size() >= marks::limit("hosted.one_batch", kBatchesAtOnce, 1) ||
        pause > Duration{}) {
      world.tasks.sleep_until(yield, world.clock.now() + pause);
      applied.clear();
    }
    if (HostedGroup* const group = node_->find(*id)) group->apply_next(yield);
    if (node_->to_apply.empty()) {
      applied.clear();
    } else {
      applied.push_back(*id);
    }
  }
}

bool HostedGroups::receive(NodeId from, PeerMessage&& message) {
  node_->neighbours.note_message(from);
  if (HostedGroup* const to = node_->find(message.group))
    return to->deliver(from, std::move(message));
  receive_for_unknown(from, std::move(message));
  return true;
}

bool HostedGroups::receive(NodeId from, BytesView payload) {
  wire::PeerMessage message;
  if (!message.ParseFromArray(payload.data(), static_cast<int>(payload.size()))) return false;
  if (!message.has_heartbeat()) return false;
  node_->log.note_peer(from, message.disk_full());
  node_->neighbours.receive(from, message.heartbeat());
  return true;
}

// After a mere reset, no message would renew the grace of a sleeping group. It goes by Neighbours.
void HostedGroups::connection_closed(NodeId peer) {
  node_->neighbours.connection_closed(peer);
  for (const auto& [id, group] : node_->running) {
    if (!group->core()->is_asleep()) group->connection_closed(peer);
  }
}

void HostedGroups::flush_begins() {
  for (const GroupId id : node_->written) {
    if (HostedGroup* const group = node_->find(id)) group->flush_begins();
  }
  flushing_.merge(std::exchange(node_->written, {}));
  if (log_sync_ == Wait::kAsked) log_sync_ = Wait::kBegun;
}

void HostedGroups::flushed() {
  for (const GroupId id : std::exchange(flushing_, {})) {
    if (HostedGroup* const group = node_->find(id)) group->flushed();
  }
  if (log_sync_ == Wait::kBegun) {
    log_sync_ = Wait::kDone;
    durable_.set();
  }
  node_->saver.note_log_flushed();
}

std::uint64_t HostedGroups::reserve_bytes() const {
  return node_->host.flush_bytes() +
         (node_->running.size() + ended_.size()) * kReserveBytesPerGroup;
}

std::uint64_t HostedGroups::room_for_snapshot(std::uint64_t free) const {
  const std::uint64_t room = node_->log.space().room_for_snapshot(free);
  return room - std::min(room, node_->bytes_beside_snapshot());
}

void HostedGroups::shorten_log() { node_->saver.free_space(); }

bool HostedGroups::is_shortening() const { return node_->saver.is_freeing_space(); }

void HostedGroups::disk_stays_full() {
  for (const GroupId id : running()) {
    if (Group* const one = group(id)) one->disk_stays_full();
  }
}

bool HostedGroups::hand_over() {
  std::size_t leading = 0;
  for (const GroupId id : running()) {
    Group* const one = group(id);
    if (one != nullptr && !one->hand_over() && ++leading == kHandOversMax) break;
  }
  return leading == 0;
}

bool HostedGroups::save_machines() {
  if (!started_ || node_->log.is_full()) return true;
  if (last_save_ == Wait::kNone) {
    last_save_ = Wait::kAsked;
    save([this] { last_save_ = Wait::kDone; });
  }
  return last_save_ == Wait::kDone;
}

bool HostedGroups::has_flushed() const { return node_->written.empty() && flushing_.empty(); }

std::string HostedGroups::describe() const {
  std::string text;
  std::size_t described = 0;
  for (const auto& [id, group] : node_->running) {
    if (described++ == kDescribedMax) {
      return text + "; " + std::to_string(node_->running.size() - kDescribedMax) + " more groups";
    }
    text += "; group " + std::to_string(id.value) + ": " + group->describe();
  }
  return text;
}

}  // namespace plumbline::replica
