#include "nodes/partition/keeper.h"

#include <memory>
#include <utility>

#include "nodes/raft/membership.h"
#include "nodes/replica/hosted_groups.h"

namespace plumbline::partition {
namespace {

const trace::Probe kReplicaEnds{"partition.replica_ends", trace::Probe::Need::kOptional};
const trace::Probe kSourceKept{"partition.source_kept_for_merge", trace::Probe::Need::kOptional};

// Between two looks at all replicas.
constexpr Duration kKeeperPause = milliseconds(20);

mkv::State role_of(const raft::Raft& core) {
  if (core.role() == raft::Role::kLeader) return mkv::PRIMARY;
  const raft::Configuration& members = core.configuration();
  return members.voters.empty() || raft::find_learner(members, core.self()) != nullptr
             ? mkv::CATCHING_UP
             : mkv::FOLLOWER;
}

}  // namespace

void Keeper::note_registry_changed() {
  all_are_due_ = true;
  due_.set();
}

void Keeper::note_changed(const replica::Group& group) {
  directory_.set_state(group.options().group, role_of(*group.core()));
  to_examine_.insert(group.options().group);
  due_.set();
}

void Keeper::run(Yield& yield) {
  for (;; due_.wait(yield)) {
    due_.clear();
    for (const GroupId group : std::exchange(to_examine_, {})) examine(group);
    if (std::exchange(all_are_due_, false)) {
      begin_first_group();
      for (const GroupId group : context_.node.hosted()->running()) examine(group);
    }
    context_.pause(yield, kKeeperPause);
  }
}

void Keeper::begin_first_group() {
  const placement::Replicas& founders = context_.registry().state().founders();
  const mkv::Replica* const own = context_.parts->own_of(founders);
  if (own == nullptr ||
      context_.registry().has_ended(placement::kFirstGroup, ReplicaId(own->id())) ||
      !context_.node.hosted()->may_begin(placement::kFirstGroup, ReplicaId(own->id()))) {
    return;
  }
  mkv::Record record;
  record.mutable_state()->mutable_shape()->set_group(placement::kFirstGroup.value);
  record.mutable_state()->set_identity(context_.node.group(kRegistryGroup)->identity().value);
  *record.mutable_founders() = founders;
  set_extent(record, context_.parts->storage().make_number());
  context_.parts->begin(std::move(record), own == &founders[0]);
}

void Keeper::examine(GroupId id) {
  const replica::Group* const group = context_.node.group(id);
  if (group == nullptr || !context_.registry().has_ended(id, group->options().self)) return;
  if (const std::shared_ptr<Part> part = context_.parts->find(id)) {
    // The registry may record a merge before the target on this node has applied it. The source
    // must stay until then, because the target takes its rows and locks from it.
    const std::shared_ptr<Part> target = context_.parts->find(GroupId(part->shape().frozen_for()));
    if (placement::awaits_merge(part->shape(), target == nullptr ? nullptr : &target->shape())) {
      context_.world.trace.reached(kSourceKept);
      to_examine_.insert(id);
      return due_.set();
    }
  }
  context_.world.trace.reached(kReplicaEnds);
  directory_.set_state(id, mkv::PROXY);
  context_.parts->end(id);
}

// A founder of the first group begins by itself, and so does a child whose parent has yet to apply
// the split: neither needs a copy of the data.
bool Keeper::may_join(GroupId group, ReplicaId self) const {
  const placement::Registry& registry = context_.registry();
  const mkv::Replica* const listed = registry.find_replica(group, self);
  // A node with a new disk is another member. Under the id of its former replica, it could vote a
  // second time in a term, and would lack entries that this replica has acknowledged.
  if (listed == nullptr || listed->member() != context_.node.options().self.value) return false;
  const mkv::Replica* const founder = context_.parts->own_of(registry.state().founders());
  if (group == placement::kFirstGroup && founder != nullptr && founder->id() == self.value)
    return false;
  const mkv::Placement& child = *registry.find(group);
  const std::shared_ptr<Part> parent = context_.parts->find(GroupId(child.parent()));
  return parent == nullptr || !range_of(parent->shape()).contains(child.shape().start());
}

}  // namespace plumbline::partition
