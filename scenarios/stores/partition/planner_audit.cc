#include "scenarios/stores/partition/planner_audit.h"

#include <algorithm>
#include <utility>

#include "nodes/partition/placement/policy.h"
namespace plumbline::scenarios {
namespace {

constexpr const char* kNoHarm = "the planner does no harm";
// A round of reports that meets no pause ends long before this.
constexpr Duration kReportAgeMax = seconds(5);
constexpr int kRoundsOfRest = 12;

}  // namespace

planner::Limits planner_limits(const Scenario& scenario) {
  constexpr Duration kUsualRound = milliseconds(200);
  const std::int64_t patience_ms = scenario.option("patience_ms");
  return {.partition_bytes_max = static_cast<std::uint64_t>(scenario.option("partition_bytes")),
          .move_bytes_per_second = scenario.option("move_kib") << 10,
          .rebuild_after = milliseconds(scenario.option("rebuild_ms")),
          .settle_time = milliseconds(scenario.option("settle_ms")),
          .round = patience_ms / 2 == 0 ? kUsualRound : milliseconds(patience_ms / 2)};
}

std::string zone_name(const Scenario& scenario, NodeId node) {
  if (scenario.cluster.zones.low == 0) return {};
  return "z" + std::to_string(scenario.cluster.zone_of(node.value));
}

void PlannerAudit::check_jobs(const placement::Registry& registry, TrueTime now) {
  for (const mkv::Job& job : registry.state().jobs()) {
    if (is_of_planner(job) && job.number() > numbered_at_.rbegin()->first) check_job(registry, job);
  }
  if (numbered_at_.try_emplace(registry.state().last_number(), now).second) changed_at_ = now;
  if (audit_.model() != nullptr)
    ticks_.try_emplace(registry.state().last_number(), audit_.model()->now());
}

void PlannerAudit::check_job(const placement::Registry& registry, const mkv::Job& job) {
  const mkv::Step& step = job.step();
  const auto require = [&](bool holds, const char* otherwise) {
    if (!holds)
      audit_.fail(kNoHarm, "the planner " + (otherwise + reference::group_name(step.shape())));
  };
  const bool is_latest = step.number() == registry.state().last_number();
  require(!is_latest || registry.state().planner() == mkv::ON, "is not on, but changes ");
  const auto groups = registry.overlapping(placement::range_of(job));
  if (job.kind() == mkv::Job::MERGE) {
    require(groups.front()->pin() == mkv::FREE && groups.back()->pin() == mkv::FREE,
            "undoes an operator's work by a merge of ");
    require(step.kind() == mkv::Step::MERGE, "lets a merge change the replicas of ");
    require(!is_latest || (was_small(groups.front()->shape()) && was_small(groups.back()->shape())),
            "has no reason to merge ");
  }
  if (job.kind() == mkv::Job::SPLIT && is_latest && groups.size() == 1)
    require(was_half_full(groups.front()->shape()), "has no reason to split ");
  if (job.kind() != mkv::Job::MOVE) return;
  require(job.replicas_size() >= step.replicas_size(), "lowers the number of copies of ");
  require(step.has_remove() || groups.front()->pin() != mkv::PLACED,
          "adds to the nodes that an operator has chosen for ");
  const auto down = down_since_.find(step.add().node());
  const TrueTime planned_after = std::prev(numbered_at_.upper_bound(job.planned_at()))->second;
  require(down == down_since_.end() || planned_after < down->second + kReportAgeMax,
          "chooses a node that has long been down for a copy of ");
}

void PlannerAudit::take(Sample sample) {
  std::erase_if(down_since_, [&](const auto& one) { return !sample.down.contains(one.first); });
  for (const std::uint32_t node : sample.down) down_since_.try_emplace(node, sample.at);
  if (sample.terms != last_.terms) changed_at_ = sample.at;
  last_ = std::move(sample);
}

std::string PlannerAudit::unfinished(const placement::Registry& registry) const {
  if (last_.at < changed_at_ + limits_.settle_time + limits_.round * kRoundsOfRest)
    return "; the planner is not at rest";
  std::set<std::uint32_t> usable;
  for (const auto& [node, member] : last_.members) {
    if (!last_.down.contains(node) && !registry.is_draining(member)) usable.insert(node);
  }
  for (const auto& [start, one] : registry.placements()) {
    const std::string problem =
        is_too_large(one.shape()) ? "too large" : problem_of_nodes(one, usable);
    if (!problem.empty())
      return "; the planner leaves " + reference::group_name(one.shape()) + " " + problem;
  }
  return {};
}

std::string PlannerAudit::problem_of_nodes(const mkv::Placement& one,
                                           const std::set<std::uint32_t>& usable) const {
  if (!placement::guarantee_of(one.shape().policy()).replicated) return {};
  std::set<std::uint32_t> spares = usable;
  std::set<std::int64_t> zones;
  bool has_unusable = false;
  for (const mkv::Replica& replica : one.replicas()) {
    has_unusable |= spares.erase(replica.node()) == 0;
    zones.insert(scenario_.cluster.zone_of(replica.node()));
  }
  if (spares.empty()) return {};
  if (has_unusable) return "on a node that is down or drained";
  if (one.pin() == mkv::PLACED) return {};
  if (one.replicas_size() < scenario_.option("replicas")) return "with too few replicas";
  const auto has_new_zone = [&](std::uint32_t node) {
    return !zones.contains(scenario_.cluster.zone_of(node));
  };
  const bool is_crowded =
      std::cmp_less(zones.size(), one.replicas_size()) && std::ranges::any_of(spares, has_new_zone);
  return is_crowded ? "with two replicas in one zone" : "";
}

// A node counts rows that have expired, and a report may be old. So each key counts with the
// largest value that it has had.
bool PlannerAudit::was_half_full(const mkv::Shape& shape) const {
  return audit_.model() == nullptr ||
         2 * audit_.model()->rows().most_bytes(shape) >= limits_.partition_bytes_max;
}

// A report counts only for one version of a partition, but may be as old as that. Two partitions
// merge at a quarter of the limit, by sizes that may be stale.
bool PlannerAudit::was_small(const mkv::Shape& shape) const {
  const auto made = ticks_.lower_bound(shape.version());
  if (made == ticks_.begin() || shape.id() == 0) return true;
  for (reference::Tick tick = audit_.model()->now();; --tick) {
    std::uint64_t bytes = 0;
    for (const mkv::Row* row : audit_.model()->rows().visible(shape.start(), shape.end(), tick))
      bytes += row->key().size() + row->value().size();
    if (2 * bytes <= limits_.partition_bytes_max) return true;
    if (tick <= std::prev(made)->second) return false;
  }
}

bool PlannerAudit::is_too_large(const mkv::Shape& shape) const {
  if (audit_.model() == nullptr || shape.id() == 0 || shape.policy() != mkv::RAFT) return false;
  const auto rows =
      audit_.model()->rows().visible(shape.start(), shape.end(), audit_.model()->now());
  std::uint64_t bytes = 0;
  for (const mkv::Row* row : rows) bytes += row->key().size() + row->value().size();
  return rows.size() > 1 && bytes > limits_.partition_bytes_max;
}

}  // namespace plumbline::scenarios
