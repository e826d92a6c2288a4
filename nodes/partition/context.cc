#include "nodes/partition/context.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "nodes/partition/host/registry_machine.h"
#include "nodes/partition/pipeline/timestamps.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/attempts.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {

mkv::Job founding_job(const Options& options) {
  mkv::Job job;
  job.set_kind(mkv::Job::FOUND);
  job.mutable_shape()->set_policy(options.policy);
  for (const std::string& stage : options.stages) job.mutable_shape()->add_stages(stage);
  for (const Bytes& key : options.split_at) job.add_keys(key);
  if (options.has_planner) job.set_action(mkv::SteerRequest::RESUME);
  if (!options.split_at.empty()) job.set_pin(mkv::CUT);
  return job;
}

const placement::Registry& Context::registry() const {
  return dynamic_cast<const RegistryMachine&>(node.state()).registry();
}

bool Context::pause(Yield& yield, Duration time, Instant deadline) const {
  if (after(time * 2) >= deadline) return false;
  world.tasks.sleep_until(yield, after(time));
  return true;
}

std::uint64_t Context::own_time() const {
  return std::max<std::int64_t>(0, (world.clock.now() + time_at_zero).ns / microseconds(1).ns);
}

std::uint64_t Context::time_of_day() const {
  std::vector<std::uint64_t> others;
  others.reserve(other_clocks.size() + 1);
  for (const auto& [id, sample] : other_clocks)
    others.push_back(sample.time + (world.clock.now() - sample.taken).ns / microseconds(1).ns);
  return pipeline::agreed_time(own_time(), std::move(others));
}

std::uint64_t Context::time_of(GroupId group) const {
  const std::shared_ptr<Part> part = lagging.contains(group) ? parts->find(group) : nullptr;
  if (part == nullptr) return time_of_day();
  return pipeline::time_after_refusal(part->state(), time_of_day(),
                                      refused_for.ns / microseconds(1).ns);
}

void Context::set_time(GroupId group, mkv::Command& command) const {
  const std::uint64_t now = time_of_day();
  command.set_time(time_of(group));
  if (command.time() < now) pipeline::add_to_ttls(command, now - command.time());
}

// After a start, the registry may know its protocol only when it has a leader. Until then, a
// partition that is ahead of the clocks would count new TTLs from its last write.
bool Context::follows_clock(GroupId group) const {
  if (has_protocol_2()) return true;
  const std::shared_ptr<Part> part = parts->find(group);
  return has_followed_clock || (part != nullptr && part->state().ahead() != 0);
}

void Context::inform(std::string text) const {
  if (node.options().notice) node.options().notice({Notice::Level::kInfo, std::move(text)});
}

void Context::warn(std::string text) const {
  if (node.options().notice) node.options().notice({Notice::Level::kWarning, std::move(text)});
}

mkv::Reply Context::reply_with_position(const mkv::GroupState& state) const {
  mkv::Reply reply = make_reply(mkv::Reply::DONE);
  reply.mutable_position()->set_node(world.self.value);
  reply.mutable_position()->set_position(state.position());
  reply.mutable_position()->set_timestamp(state.timestamp());
  return reply;
}

bool Context::catch_up(Yield& yield, GroupId group, Instant deadline) const {
  replica::Group* const own = node.group(group);
  const auto read = [own](replica::Done done) {
    own->read({}, /*from_here=*/false, std::move(done));
  };
  return own != nullptr &&
         replica::wait_for(yield, world, deadline, read).how == replica::Ended::kDone;
}

bool Context::save(Yield& yield, Instant deadline) const {
  const auto saved = std::make_shared<fiber::Event>();
  node.hosted()->save([saved] { saved->set(); });
  if (deadline == Instant::never()) saved->wait(yield);
  return saved->wait_until(yield, world.tasks, deadline);
}

bool Context::save_once(Yield& yield, const mkv::Command& command, mkv::Call::Kind kind,
                        Instant deadline) {
  constexpr std::size_t kSavesKept = 1024;
  if (saves.size() > kSavesKept) saves.erase(saves.begin());
  const auto [place, is_first] = saves.try_emplace({command.step().number(), kind, command.kind()},
                                                   std::make_shared<fiber::Event>());
  const std::shared_ptr<fiber::Event> saved = place->second;
  if (is_first) node.hosted()->save([saved] { saved->set(); });
  return saved->wait_until(yield, world.tasks, deadline);
}

// While a node with a new disk replaces its former member, it has two, and the later one counts.
std::map<NodeId, mkv::Replica> Context::members() const {
  std::map<NodeId, mkv::Replica> all;
  const raft::Configuration& now = node.core()->configuration();
  for (const raft::Seat& member : now.seats) {
    const bool is_outgoing = std::ranges::count(now.voters, member.id) == 0 &&
                             raft::find_learner(now, member.id) == nullptr;
    if (is_outgoing) continue;
    all[member.node].set_node(member.node.value);
    all[member.node].set_member(member.id.value);
  }
  for (const raft::Learner& learner : now.learners) {
    std::erase_if(all,
                  [&](const auto& one) { return one.second.member() == learner.replaces.value; });
  }
  return all;
}

placement::Members Context::committed_members() const {
  const raft::Raft& core = *node.core();
  const raft::Configuration committed = core.configuration_at(core.commit());
  placement::Members all;
  all.next = committed.next_id.value;
  for (const ReplicaId id : raft::members_of(committed))
    all.nodes[id.value] = raft::node_of(committed, id).value;
  for (const ReplicaId id : committed.voters) all.staying.insert(id.value);
  for (const raft::Learner& learner : committed.learners) all.staying.erase(learner.replaces.value);
  return all;
}

std::vector<const mkv::Placement*> Context::lacking_copies() const {
  const placement::Members all = committed_members();
  const std::set<NodeId> returning = node.returning_nodes();
  const auto is_missing = [&](const mkv::Replica& one) {
    return all.is_missing(one) || returning.contains(NodeId(one.node()));
  };
  const auto wanted = static_cast<int>(std::min(options.replicas, all.staying.size()));
  std::vector<const mkv::Placement*> lacking;
  for (const auto& [start, one] : registry().placements()) {
    const mkv::Policy policy = one.shape().policy();
    const bool may_grow =
        one.pin() != mkv::PLACED && (policy == mkv::RAFT || policy == mkv::TWO_PHASE);
    if (one.shape().id() != 0 &&
        ((may_grow && one.replicas_size() < wanted) ||
         std::any_of(one.replicas().begin(), one.replicas().end(), is_missing)))
      lacking.push_back(&one);
  }
  return lacking;
}

placement::Load Context::load() const {
  placement::Load all = placement::load_of(registry());
  all.zones = other_zones;
  all.zones[world.self.value] = options.zone;
  return all;
}

void Context::choose_replicas(mkv::Job& job, const placement::Load& all) const {
  const auto rank = [&](const auto& one) { return all.rank(one.second, job.replicas()); };
  const std::size_t wanted =
      placement::guarantee_of(job.shape().policy()).replicated ? options.replicas : 1;
  for (auto left = members();
       !left.empty() && static_cast<std::size_t>(job.replicas_size()) < wanted;) {
    const auto best = std::ranges::min_element(left, {}, rank);
    *job.add_replicas() = best->second;
    left.erase(best);
  }
}

}  // namespace plumbline::partition
