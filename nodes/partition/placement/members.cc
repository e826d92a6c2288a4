#include "nodes/partition/placement/members.h"

#include <algorithm>

namespace plumbline::placement {
namespace {

constexpr std::size_t kNamedMax = 20;

mkv::Replica replica_on(const Members& members, std::uint32_t member) {
  mkv::Replica replica;
  replica.set_node(members.nodes.at(member));
  replica.set_member(member);
  return replica;
}

mkv::Job exchange_replica(const mkv::Placement& group, std::uint32_t node,
                          const std::optional<mkv::Replica>& next) {
  mkv::Job job = job_about(mkv::Job::MOVE, group.shape());
  for (const mkv::Replica& replica : group.replicas()) {
    if (replica.node() != node) *job.add_replicas() = replica;
  }
  if (next) *job.add_replicas() = *next;
  return job;
}

// In place of the replica on `node`, on the best node of those that the group does not list.
std::optional<mkv::Replica> find_spare(const mkv::Placement& group, std::uint32_t node,
                                       const Members& members, const Load& load) {
  const Replicas others = exchange_replica(group, node, std::nullopt).replicas();
  std::optional<mkv::Replica> best;
  for (const std::uint32_t member : members.staying) {
    const mkv::Replica spare = replica_on(members, member);
    const auto is_there = [&](const mkv::Replica& one) { return one.node() == spare.node(); };
    if (std::any_of(group.replicas().begin(), group.replicas().end(), is_there)) continue;
    if (!best || load.rank(spare, others) < load.rank(*best, others)) best = spare;
  }
  return best;
}

}  // namespace

// Numbers of members are not used again, so a loss is final. A number from `next` on belongs to a
// member that this configuration does not have yet.
bool Members::is_lost(const mkv::Replica& replica) const {
  return replica.member() != 0 && replica.member() < next && !nodes.contains(replica.member());
}

bool Members::is_missing(const mkv::Replica& replica) const {
  return is_lost(replica) ||
         std::any_of(nodes.upper_bound(replica.member()), nodes.end(),
                     [&](const auto& later) { return later.second == replica.node(); });
}

int Members::count_lost(const Replicas& replicas) const {
  return static_cast<int>(std::count_if(replicas.begin(), replicas.end(),
                                        [this](const mkv::Replica& one) { return is_lost(one); }));
}

Load::Rank Load::rank(const mkv::Replica& on, const Replicas& others) const {
  const auto zone_of = [this](const mkv::Replica& one) {
    return zones.contains(one.node()) ? BytesView(zones.at(one.node())) : BytesView();
  };
  const auto shares_zone = [&](const mkv::Replica& other) {
    return !zone_of(on).empty() && zone_of(other) == zone_of(on);
  };
  return {silent.contains(on.member()), draining.contains(on.member()),
          std::count_if(others.begin(), others.end(), shares_zone),
          replicas.contains(on.node()) ? replicas.at(on.node()) : 0};
}

Load load_of(const Registry& registry) {
  const auto& draining = registry.state().draining();
  Load load{.draining = {draining.begin(), draining.end()}};
  for (const auto& [start, one] : registry.placements()) {
    for (const mkv::Replica& replica : one.replicas())
      load.replicas[replica.node()] += one.shape().id() == 0 ? 0 : 1;
  }
  return load;
}

mkv::Job job_about(mkv::Job::Kind kind, const mkv::Shape& shape) {
  mkv::Job job;
  job.set_kind(kind);
  job.mutable_shape()->set_id(shape.id());
  if (shape.id() == 0) job.mutable_shape()->set_group(shape.group());
  return job;
}

std::optional<mkv::Job> plan_rebuild(const mkv::Placement& group, const Members& members,
                                     const Load& load) {
  const mkv::Replica* homeless = nullptr;
  for (const mkv::Replica& replica : group.replicas()) {
    if (!members.is_lost(replica)) continue;
    for (const std::uint32_t member : members.staying) {
      if (members.nodes.at(member) == replica.node())
        return exchange_replica(group, replica.node(), replica_on(members, member));
    }
    // While the node has a member that cannot take replicas yet, such as a learner, the job waits.
    const auto is_its_node = [&](const auto& member) { return member.second == replica.node(); };
    if (std::none_of(members.nodes.begin(), members.nodes.end(), is_its_node)) homeless = &replica;
  }
  if (homeless == nullptr) return std::nullopt;
  const std::optional<mkv::Replica> spare = find_spare(group, homeless->node(), members, load);
  return spare ? std::optional(exchange_replica(group, homeless->node(), spare)) : std::nullopt;
}

mkv::Job plan_drain(const mkv::Placement& group, std::uint32_t node, const Members& members,
                    const Load& load) {
  return exchange_replica(group, node, find_spare(group, node, members, load));
}

std::vector<const mkv::Placement*> groups_on(const Registry& registry, std::uint32_t member) {
  const auto has_member = [member](const Replicas& replicas) {
    return std::any_of(replicas.begin(), replicas.end(),
                       [member](const mkv::Replica& one) { return one.member() == member; });
  };
  std::vector<const mkv::Placement*> groups;
  for (const auto& [start, one] : registry.placements()) {
    const mkv::Job* const job = registry.find_job(start);
    if (has_member(one.replicas()) || (job != nullptr && has_member(job->replicas())))
      groups.push_back(&one);
  }
  return groups;
}

bool depends_on(const Registry& registry, const Members& members, std::uint32_t member) {
  return std::ranges::any_of(registry.placements(), [&](const auto& placed) {
    bool has_member = false;
    int left = 0;
    for (const mkv::Replica& one : placed.second.replicas()) {
      has_member = has_member || one.member() == member;
      left += one.member() != member && !members.is_missing(one) ? 1 : 0;
    }
    return has_member && 2 * left < placed.second.replicas_size();
  });
}

std::string name_of(const mkv::Shape& shape) {
  if (shape.id() != 0) return "partition " + std::to_string(shape.id());
  return "vacant group " + std::to_string(shape.group()) + " (" + describe(range_of(shape)) + ")";
}

std::string names_of(const std::vector<const mkv::Placement*>& groups) {
  std::string text;
  for (std::size_t i = 0; i < std::min(groups.size(), kNamedMax); ++i)
    text += (i == 0 ? "" : ", ") + name_of(groups[i]->shape());
  if (groups.size() <= kNamedMax) return text;
  return text + " and " + std::to_string(groups.size() - kNamedMax) + " more";
}

std::string argument_for(std::uint64_t id, std::uint32_t group) {
  return id != 0 ? std::to_string(id) : "--group " + std::to_string(group);
}

}  // namespace plumbline::placement
