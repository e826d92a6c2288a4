#include "scenarios/stores/repairs/repair_check.h"

#include <algorithm>
#include <vector>

namespace plumbline::repairs {
namespace {

using scenarios::Fault;
using scenarios::FaultKind;
using scenarios::name_of;
using scenarios::seconds_text;

constexpr Duration kCaughtUpWithin = seconds(2);
// For a leader to notice the member, to take a snapshot, and for the member to install it.
constexpr Duration kTimeBesideTransfer = seconds(8);
constexpr Duration kWriterWindow = seconds(10);
constexpr Duration kFullForMax = seconds(3);
constexpr Duration kCleanedUpWithin = seconds(10);
constexpr std::uint64_t kBytesBesideValue = 200;

std::string text_of(Duration time) { return seconds_text(TrueTime{time.ns}); }

// The reserve and the spare segment of the log hold no data.
std::uint64_t bytes_of_data(const sim::DiskState& disk) {
  std::uint64_t bytes = disk.named_bytes();
  for (const char* const path : {"log/reserve", "log/spare"}) {
    if (const auto file = disk.find(path)) bytes -= (*file)->reserved();
  }
  return bytes;
}

}  // namespace

RepairCheck::RepairCheck(const scenarios::RaftCluster& cluster,
                         const scenarios::ClientContext& context)
    : cluster_(cluster), recorder_(context.recorder) {
  const scenarios::WorkloadSpec& spec = context.slot.spec;
  const std::int64_t pause_ms =
      std::max<std::int64_t>(1, (spec.think_ms.low + spec.think_ms.high) / 2);
  const auto in_a_second = [&](std::uint64_t bytes) {
    return bytes * static_cast<std::uint64_t>(spec.clients.low * 1'000) /
           static_cast<std::uint64_t>(pause_ms);
  };
  const auto value = static_cast<std::uint64_t>(spec.value_bytes.low);
  value_bytes_ = in_a_second(value);
  entry_bytes_ = in_a_second(value + kBytesBesideValue);
}

// The faults that make a member need a snapshot may last beyond its start.
bool RepairCheck::lags_behind_narrow_link(NodeId node) const {
  const auto is_part_of_repair = [node](const Fault& fault) {
    using enum FaultKind;
    const FaultKind kind = fault.kind;
    return fault.nodes == std::vector{node.value} &&
           (kind == kNarrowLink || kind == kAddMember || kind == kWipeAndRejoin);
  };
  return cluster_.simulation().bandwidth(node) != 0 && cluster_.is_up(node) &&
         lags_.of(node) > kCaughtUpWithin &&
         has_had_only(cluster_, cluster_.now(), is_part_of_repair);
}

RepairCheck::Episode RepairCheck::begin_episode(NodeId node) const {
  const sim::Simulation& simulation = cluster_.simulation();
  Episode episode{.bandwidth = simulation.bandwidth(node),
                  .life = simulation.incarnation(node),
                  .since = cluster_.now(),
                  .backlog = simulation.link_backlog(node),
                  .window_since = cluster_.now(),
                  .lost_before = lost_};
  for (const NodeId other : cluster_.nodes()) {
    if (other != node)
      episode.bytes = std::max(episode.bytes, bytes_of_data(simulation.disk(other)));
  }
  return episode;
}

void RepairCheck::sample() {
  lags_.sample();
  const sim::Simulation& simulation = cluster_.simulation();
  for (const NodeId node : cluster_.nodes()) {
    const replica::Replica* const running = cluster_.replica_on(node);
    if (episodes_.empty() || running == nullptr || !running->is_full())
      had_space_at_[node] = cluster_.now();
    if (lags_.of(node) > kCaughtUpWithin) lagged_at_ = cluster_.now();
  }
  for (const NodeId node : cluster_.nodes()) {
    if (!lags_behind_narrow_link(node)) {
      episodes_.erase(node);
      continue;
    }
    Episode& episode = episodes_[node];
    if (episode.bandwidth != simulation.bandwidth(node) ||
        episode.life != simulation.incarnation(node))
      episode = begin_episode(node);
    if (episode.bandwidth >= 2 * entry_bytes_) check_end(node, episode);
    // Waiting for its answers makes the writer a little slower than its rate.
    if (episode.bandwidth <= value_bytes_ * 3 / 4) check_writer(node, episode);
    check_other_disks(node);
  }
  check_leftovers();
}

std::string RepairCheck::describe_link(NodeId node) const {
  return "the link of " + name_of(node) + " carries " +
         std::to_string(cluster_.simulation().bandwidth(node) / 1'000) + " kB/s, and " +
         std::to_string(value_bytes_ / 1'000) + " kB/s are written";
}

void RepairCheck::check_end(NodeId node, const Episode& episode) {
  const std::uint64_t gain = episode.bandwidth - entry_bytes_;
  // The writes go on while the link empties its queue.
  const auto queue_ms = static_cast<std::uint64_t>(episode.backlog.ns / milliseconds(1).ns);
  const std::uint64_t ms = (queue_ms * episode.bandwidth + episode.bytes * 1'000) / gain;
  const Duration limit = kTimeBesideTransfer + milliseconds(static_cast<std::int64_t>(ms));
  if (cluster_.now() <= episode.since + limit) return;
  recorder_.object("repair-ends", "a member does not catch up under steady writes: " +
                                      describe_link(node) + "; it needed at most " +
                                      std::to_string(episode.bytes >> 10) + " KiB, but after " +
                                      text_of(limit) + " it lags by " + text_of(lags_.of(node)));
}

// The writes of a leader have to pass its own link.
void RepairCheck::check_writer(NodeId node, Episode& episode) {
  const bool leads = lags_.leads(node);
  if (!leads && cluster_.now() < episode.window_since + kWriterWindow) return;
  const Duration lost = lost_ - episode.lost_before;
  episode.window_since = cluster_.now();
  episode.lost_before = lost_;
  if (leads || lost <= kWriterWindow / 2) return;
  recorder_.object("repair-spares-writers",
                   "a writer is held up for a repair that cannot end: " + describe_link(node) +
                       "; the writer has lost " + text_of(lost) + " of " + text_of(kWriterWindow));
}

void RepairCheck::check_other_disks(NodeId node) {
  for (const auto& [other, had_space] : had_space_at_) {
    if (other == node || cluster_.now() <= had_space + kFullForMax) continue;
    recorder_.object("repair-spares-disks", "a disk is full during a repair: " + name_of(other) +
                                                " takes no writes since " +
                                                seconds_text(had_space) + "; " +
                                                describe_link(node));
  }
}

void RepairCheck::check_leftovers() {
  const TrueTime since{cluster_.now().ns - kCleanedUpWithin.ns};
  if (lagged_at_ >= since || !has_had_only(cluster_, since, [](const Fault& fault) {
        return fault.kind == FaultKind::kNarrowLink;
      }))
    return;
  for (const NodeId node : cluster_.nodes()) {
    if (cluster_.replica_on(node) == nullptr) continue;
    for (const auto& [path, name] : cluster_.simulation().disk(node).names()) {
      if (name.is_directory() || !(path.starts_with("backlog/") || path.starts_with("held/")))
        continue;
      recorder_.object("repair-frees-space",
                       "a file of a repair stays: " + name_of(node) + " has " + path +
                           ", although no member has lagged since " + seconds_text(lagged_at_));
    }
  }
}

}  // namespace plumbline::repairs
