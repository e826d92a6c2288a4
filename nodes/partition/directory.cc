#include "nodes/partition/directory.h"

#include <algorithm>
#include <array>
#include <set>

#include "nodes/base/ledger_marks.h"
#include "nodes/partition/placement/life_cycle.h"

namespace plumbline::partition {
namespace {

constexpr std::array<const char*, mkv::Step::Kind_ARRAYSIZE> kStepNames{
    "split", "merge", "move", "add", "remove", "promote"};

mkv::Partition partition_of(const mkv::Shape& shape) {
  mkv::Partition partition;
  partition.set_id(shape.id());
  partition.set_group(shape.group());
  partition.set_version(shape.version());
  partition.set_policy(shape.policy());
  *partition.mutable_stages() = shape.stages();
  placement::set_range(partition, range_of(shape));
  return partition;
}

}  // namespace

// A frozen group has the version of its merge, as has the target that absorbs it.
void Directory::learn(const mkv::Shape& shape) {
  const mkv::Partition* const known = map_.find(shape.start());
  if (shape.frozen_for() == 0 && (known == nullptr || known->version() < shape.version()))
    map_.take(partition_of(shape));
}

const mkv::Partition* Directory::find_newer(BytesView key) const {
  const mkv::Placement* const listed = context_.registry().find(key);
  const mkv::Partition* const known = map_.find(key);
  return known != nullptr && (listed == nullptr || known->version() > listed->shape().version())
             ? known
             : nullptr;
}

GroupId Directory::group_of(BytesView key) const {
  if (const mkv::Partition* const newer = find_newer(key)) return GroupId(newer->group());
  const mkv::Placement* const listed = context_.registry().find(key);
  return GroupId(listed == nullptr ? 0 : listed->shape().group());
}

mkv::Partition Directory::describe(BytesView key) const {
  const mkv::Partition* const newer = find_newer(key);
  if (newer == nullptr) return describe(context_.registry().find(key)->shape());
  mkv::Partition partition = *newer;
  add_replicas(partition);
  return partition;
}

mkv::Partition Directory::describe(const mkv::Shape& shape) const {
  mkv::Partition partition = partition_of(shape);
  add_replicas(partition);
  if (const mkv::Job* const job = context_.registry().find_job(shape.start()))
    partition.set_change(kStepNames.at(job->step().kind()));
  return partition;
}

std::vector<mkv::Partition> Directory::describe_all() const {
  std::vector<mkv::Partition> all;
  if (context_.registry().placements().empty()) return all;
  for (Bytes key; all.empty() || !key.empty(); key = all.back().end()) all.push_back(describe(key));
  return all;
}

void Directory::add_replicas(mkv::Partition& partition) const {
  const GroupId group(partition.group());
  const replica::Group* const own = context_.node.group(group);
  partition.set_state(state_of(group));
  partition.set_term(own == nullptr ? 0 : own->core()->term().value);
  partition.set_leader(leader_of(group).value);
  const std::vector<NodeId> nodes = nodes_of(group);
  if (!nodes.empty()) partition.clear_nodes();
  auto addresses = context_.node.options().nodes();
  for (const NodeId node : nodes) {
    mkv::Node& one = *partition.add_nodes();
    one.set_number(node.value);
    one.set_address(addresses[node].for_clients);
  }
  const mkv::Placement* const listed = context_.registry().find(group);
  if (listed == nullptr) return;
  partition.clear_missing();
  partition.clear_awaited();
  partition.set_pin(listed->pin());
  const placement::Members members = context_.committed_members();
  const std::set<NodeId> returning = context_.node.returning_nodes();
  for (const mkv::Replica& replica : listed->replicas()) {
    const bool is_awaited =
        !members.is_missing(replica) && returning.contains(NodeId(replica.node()));
    if (is_awaited) partition.add_awaited(replica.node());
    if (is_awaited || members.is_missing(replica)) partition.add_missing(replica.node());
  }
  // Without a majority, a move cannot fill its new replica, so that must not count as a copy.
  if (partition.leader() != 0 || 2 * partition.missing_size() <= listed->replicas_size()) return;
  const auto is_new = [&](const mkv::Node& one) {
    return !std::ranges::contains(listed->replicas(), one.number(), &mkv::Replica::node);
  };
  auto& all = *partition.mutable_nodes();
  all.erase(std::remove_if(all.begin(), all.end(), is_new), all.end());
}

NodeId Directory::leader_of(GroupId group) const {
  const replica::Group* const own = context_.node.group(group);
  return own == nullptr || own->core() == nullptr ? NodeId() : own->leader_node();
}

// The leader may be a replica that a move has added, and that the registry does not list yet.
std::vector<NodeId> Directory::nodes_of(GroupId group) const {
  std::set<NodeId> nodes{leader_of(group)};
  if (const mkv::Placement* const listed = context_.registry().find(group)) {
    for (const mkv::Replica& replica : listed->replicas()) nodes.emplace(replica.node());
  } else if (const replica::Group* const own = context_.node.group(group)) {
    for (const raft::Seat& member : own->core()->configuration().seats) nodes.insert(member.node);
  }
  for (const mkv::Job& job : context_.registry().state().jobs()) {
    if (job.step().shape().group() == group.value) nodes.emplace(job.step().add().node());
  }
  nodes.erase(NodeId());
  return {nodes.begin(), nodes.end()};
}

std::string Directory::address_of(NodeId node) const {
  return context_.node.options().nodes()[node].for_clients;
}

mkv::State Directory::state_of(GroupId group) const {
  const auto found = states_.find(group);
  if (found != states_.end()) return found->second;
  return context_.parts->has_group(group) ? mkv::INIT : mkv::RETIRED;
}

void Directory::set_state(GroupId group, mkv::State state) {
  mkv::State& own = states_[group];
  if (own == state) return;
  if (own == mkv::PROXY && state != mkv::RETIRED) own = mkv::INIT;  // it is a new replica
  if (const Status changed = placement::change_state(own, state); !changed) {
    return context_.warn("keeps its state in group " + std::to_string(group.value) + ": " +
                         changed.error().detail);
  }
  // A replica may return and leave again. Its new proxy then gets the whole time.
  if (const auto former = retirements_.extract(group))
    context_.world.tasks.cancel_timer(former.mapped());
  if (state == mkv::RETIRED) states_.erase(group);
  if (state != mkv::PROXY) return;
  const Instant end = context_.after(context_.options.proxy_time);
  retirements_[group] = context_.world.tasks.call_at(
      end, [this, group, counted = marks::hold("long timers")] { set_state(group, mkv::RETIRED); });
}

}  // namespace plumbline::partition
