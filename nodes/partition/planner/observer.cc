#include "nodes/partition/planner/observer.h"

#include <algorithm>
#include <utility>

namespace plumbline::planner {
namespace {

// A node saves up its rate for this long.
constexpr Duration kBurst = seconds(1);
constexpr std::int64_t kMillisOfSecond = 1000;
constexpr int kRoundsBetweenTransfers = 10;

}  // namespace

void Observer::take(Instant now, const placement::Registry& registry,
                    const std::vector<mkv::Replica>& members,
                    const std::vector<mkv::Reply>& replies) {
  for (auto& [number, group] : groups_) group.report.leader = 0;
  std::map<std::uint32_t, WatchedNode> before = std::exchange(nodes_, {});
  for (std::size_t i = 0; i < members.size(); ++i) {
    const std::uint32_t number = members[i].node();
    WatchedNode& node = nodes_[number] = before[number];
    if (node.report.member != members[i].member())
      node = {.report = {number, members[i].member()}, .paid_at = now};
    // Under another member, the node answers from a disk without the listed replicas.
    if (replies[i].fate() != mkv::Reply::DONE || replies[i].member() != node.report.member) {
      node.silent_since = node.silent_since.value_or(now);
      const bool is_dead = now - *node.silent_since >= limits_.rebuild_after;
      node.report.health = is_dead ? Health::kDead : Health::kSilent;
      continue;
    }
    node.silent_since.reset();
    node.report.health = Health::kUp;
    node.report.zone = replies[i].zone();
    node.report.free_bytes = replies[i].free_bytes();
    node.report.room = replies[i].room();
    for (const mkv::Led& led : replies[i].led()) take_group(now, number, led);
  }
  std::erase_if(groups_, [&](const auto& one) { return !registry.has(GroupId(one.first)); });
  for (const mkv::Job& job : registry.state().jobs()) {
    const auto moving = groups_.find(job.step().shape().group());
    if (moving != groups_.end()) moving->second.moved_at = now;
  }
}

void Observer::take_group(Instant now, std::uint32_t node, const mkv::Led& led) {
  last_group_ = std::max(last_group_, led.group());
  WatchedGroup& group = groups_[led.group()];
  GroupReport& report = group.report;
  if (led.term() < group.term) return;
  if (report.group == 0 || report.version != led.version())
    group = {.report = {led.group(), led.version()}, .written_at = now, .moved_at = now};
  if (std::exchange(group.position, led.position()) != led.position()) {
    group.written_at = now;
    report.is_fresh = false;
  }
  group.term = led.term();
  report.leader = node;
  report.is_idle = now - group.written_at >= limits_.settle_time;
  // A new leader has no size yet, or one from its earlier term.
  if (!led.is_measured() || (report.is_fresh && !led.is_fresh())) return;
  report.bytes = led.bytes();
  report.binlog_bytes = led.binlog_bytes();
  report.middle = led.middle();
  report.is_fresh = led.is_fresh();
}

void Observer::note_begun(Instant now, const Step& step) {
  WatchedGroup& group = groups_.at(step.shape.group());
  if (!step.job) {
    group.report.leader = step.to;
    group.next_transfer = now + limits_.round * kRoundsBetweenTransfers;
  } else if (step.to != 0) {
    group.moved_at = now;
    const Duration time = milliseconds(static_cast<std::int64_t>(step.copied_bytes) *
                                       kMillisOfSecond / limits_.move_bytes_per_second);
    for (const std::uint32_t node : {step.leader, step.to}) {
      Instant& paid_at = nodes_.at(node).paid_at;
      paid_at = now + (time - std::min(now - paid_at, kBurst));
    }
  }
}

Survey Observer::survey(Instant now) const {
  Survey all{.limits = limits_, .replicas = replicas_, .last_group = last_group_};
  for (const auto& [number, node] : nodes_) {
    const std::int64_t millis = std::min(now - node.paid_at, kBurst).ns / milliseconds(1).ns;
    all.nodes.emplace_back(node.report).credit_bytes =
        millis * limits_.move_bytes_per_second / kMillisOfSecond;
  }
  all.groups.reserve(groups_.size());
  for (const auto& [number, group] : groups_) {
    GroupReport& report = all.groups.emplace_back(group.report);
    report.is_settled = now - group.moved_at >= limits_.settle_time;
    report.may_transfer = now >= group.next_transfer;
  }
  return all;
}

}  // namespace plumbline::planner
