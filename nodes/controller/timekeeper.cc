// Expiry without a clock in the state machine.
//
// 1. The leader writes its reading of the log's clock into each command.
// 2. Each member advances its state to that reading, so a key expires at the same entry on all.
// 3. When a key or a part of the history is due, the leader proposes a tick, which removes it.

#include "nodes/controller/timekeeper.h"

#include <algorithm>
#include <string>
#include <utility>

#include "nodes/base/parse_number.h"
#include "nodes/controller/namespaces/command.h"
#include "nodes/controller/store.h"

namespace plumbline::controller {
namespace {

constexpr Duration kLookEvery = milliseconds(100);
// While keys have a TTL. The next leader does not know of the time after the last entry.
constexpr Duration kLogClockEvery = seconds(4);
// Before the deadline of tick_if_due(). No encoded command begins with it.
constexpr char kIfDue = '?';
// Of the history, by one tick on a full disk.
constexpr std::uint64_t kDroppedBytes = 2 << 20;

}  // namespace

Timekeeper::Timekeeper(World& world, replica::Group& group, forward::Executor& executor,
                       const LiveState& live, const Options& options)
    : world_(world), group_(group), executor_(executor), live_(live), options_(options) {
  world.tasks.spawn("controller.tick", [this](Yield& yield) {
    for (;;) {
      world_.tasks.sleep_until(yield, world_.clock.now() + kLookEvery);
      note_deletes();
      if (drops_history() && live_.summary().oldest_change)
        dropped_at_ = std::max(dropped_at_, tick_if_due(yield, Duration()).index);
      while (executor_.leads() && has_work()) {
        if (tick_if_due(yield, Duration()).how != replica::Ended::kDone) break;
      }
    }
  });
}

// A leader continues from the last applied reading, by its monotonic clock. So an election can
// delay an expiry, but a step in the time of day cannot bring one forward.
Duration Timekeeper::now() {
  // Clients wait for the replay, so they cannot renew their keys meanwhile.
  if (!group_.has_replayed()) return live_.summary().clock;
  const Duration stopped = deadlines_.stopped();
  return clock_.read(world_.clock.now() - stopped, group_.core()->term(), live_.summary().clock);
}

bool Timekeeper::has_work() {
  const namespaces::Summary& state = live_.summary();
  const Duration time = now();
  if (state.next_expiry && (time >= *state.next_expiry || time >= state.clock + kLogClockEvery))
    return true;
  // With some slack, so that a full history does not cost a tick for each batch of writes.
  if (state.oldest_change) {
    const std::uint64_t bytes = history_bytes();
    if (bytes - bytes / 256 > options_.history_bytes) return true;
    if (time - *state.oldest_change - kLookEvery >= options_.history_age) return true;
  }
  // A tick also publishes the leader's address for clients.
  const auto published = state.addresses->find(group_.options().self);
  return published == state.addresses->end() ||
         published->second != executor_.own_addresses().for_clients;
}

void Timekeeper::note_deletes() {
  const bool is_short = group_.lacks_space();
  const bool is_new = std::exchange(seen_delete_, live_.last_delete()) != live_.last_delete();
  if (is_new && (is_short || was_short_)) deleted_until_ = seen_delete_;
  was_short_ = is_short;
}

// Only if no quorum has space, because one member's disk must not cost the others their history.
// One step at a time, so that it ends as soon as the disks have space. A member that has used up
// its reserve stores no further tick, and would not gain from one.
bool Timekeeper::drops_history() const {
  const std::optional<LogIndex> reach = group_.reach_of_full_members();
  return live_.summary().forgotten < deleted_until_ && group_.quorum_lacks_space() && reach &&
         *reach >= dropped_at_;
}

std::uint64_t Timekeeper::history_bytes() const {
  return static_cast<std::uint64_t>(machine_of(group_).history_bytes());
}

// The limits of the history are in the command, so members with other options drop the same rows.
Bytes Timekeeper::tick() const {
  std::uint64_t kept = options_.history_bytes;
  if (drops_history())
    kept = std::min(kept, std::max(history_bytes(), kDroppedBytes) - kDroppedBytes);
  return namespaces::encode({.kind = namespaces::Command::Kind::kTick,
                             .time = world_.clock.wall().ns / seconds(1).ns,
                             .tick = {group_.options().self, executor_.own_addresses().for_clients,
                                      options_.history_age, kept}});
}

replica::Reply Timekeeper::tick_if_due(Yield& yield, Duration deadline) {
  return executor_.execute(yield, Blob(kIfDue + std::to_string(deadline.ns)), Instant::never());
}

std::optional<Blob> Timekeeper::prepare(BytesView command) {
  const Duration time = now();
  if (!command.starts_with(kIfDue)) return Blob(namespaces::with_clock(command, time));
  const auto deadline = parse_number<std::int64_t>(command.substr(1));
  // Only the leader's clock decides what is due. If nothing is, the question costs no log entry.
  if (!deadline || time.ns < *deadline) return std::nullopt;
  return Blob(namespaces::with_clock(tick(), time));
}

}  // namespace plumbline::controller
