// The registry is the replicated list of all groups and of the open jobs. A job, such as a merge,
// is admitted (admission.cc) and then runs as a series of steps (planning.cc). A placement changes
// only after the groups have carried out a step, so the registry may lag behind them.

#include "nodes/partition/placement/registry.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/ledger_marks.h"
#include "nodes/partition/placement/members.h"
#include "nodes/partition/placement/shape.h"

namespace plumbline::placement {
namespace {

constexpr int kEndingsKept = 256;
constexpr int kLeftNodesKept = 8;

// Each key has exactly one group. This reads all placements, so only the simulator runs it.
void assert_tiling(const Registry& registry) {
  BytesView end;
  for (const auto& [start, one] : registry.placements()) {
    PLUMB_ASSERT(start == end, name_of(one.shape()));
    PLUMB_ASSERT(!range_of(one.shape()).empty());
    PLUMB_ASSERT(!one.replicas().empty());
    PLUMB_ASSERT(one.shape().group() <= registry.state().last_group());
    PLUMB_ASSERT(registry.find(GroupId(one.shape().group())) == &one);
    PLUMB_ASSERT(one.shape().id() == 0 || registry.find_partition(one.shape().id()) == &one);
    end = one.shape().end();
  }
  PLUMB_ASSERT(end.empty(), "the last range has no end");
}

}  // namespace

Registry::Registry(mkv::RegistryState saved) {
  for (mkv::Placement& one : *saved.mutable_placements()) insert(std::move(one));
  saved.clear_placements();
  state_ = saved;
}

bool Registry::is_created() const {
  return !placements_.empty() &&
         (state_.jobs().empty() || state_.jobs(0).kind() != mkv::Job::FOUND);
}

mkv::RegistryState Registry::save() const {
  mkv::RegistryState saved = state_;
  for (const auto& [start, one] : placements_) *saved.add_placements() = one;
  return saved;
}

const mkv::Placement* Registry::find(BytesView key) const {
  return placements_.empty() ? nullptr : &std::prev(placements_.upper_bound(key))->second;
}

const mkv::Placement* Registry::find(GroupId group) const {
  const auto start = starts_.find(group);
  return start == starts_.end() ? nullptr : find(start->second);
}

const mkv::Placement* Registry::find_partition(std::uint64_t id) const {
  const auto group = groups_.find(id);
  return group == groups_.end() ? nullptr : find(group->second);
}

const mkv::Placement* Registry::find_named(std::uint64_t id, GroupId group) const {
  const mkv::Placement* const found = id != 0 ? find_partition(id) : find(group);
  return found != nullptr && found->shape().id() == id ? found : nullptr;
}

const mkv::Job* Registry::find_job(BytesView key) const {
  for (const mkv::Job& job : state_.jobs()) {
    if (range_of(job).contains(key)) return &job;
  }
  return nullptr;
}

const mkv::Step* Registry::find_step(std::uint64_t number) const {
  for (const mkv::Job& job : state_.jobs()) {
    if (job.step().number() == number) return &job.step();
  }
  return nullptr;
}

const mkv::Ending* Registry::find_ending(std::uint64_t job) const {
  for (const mkv::Ending& ending : state_.endings()) {
    if (ending.number() == job) return &ending;
  }
  return nullptr;
}

const mkv::Replica* Registry::find_replica(GroupId group, ReplicaId id) const {
  const mkv::Placement* const placement = find(group);
  if (placement == nullptr) return nullptr;
  for (const mkv::Replica& replica : placement->replicas()) {
    if (replica.id() == id.value) return &replica;
  }
  for (const mkv::Job& job : state_.jobs()) {
    const mkv::Step& step = job.step();
    if (step.shape().group() == group.value && step.add().id() == id.value) return &step.add();
  }
  return nullptr;
}

std::vector<const mkv::Placement*> Registry::overlapping(Range range) const {
  std::vector<const mkv::Placement*> found;
  if (placements_.empty()) return found;
  for (auto one = std::prev(placements_.upper_bound(range.start));
       one != placements_.end() && range.overlaps(range_of(one->second.shape())); ++one) {
    found.push_back(&one->second);
  }
  return found;
}

bool Registry::has_ended(GroupId group, ReplicaId id) const {
  // This copy of the registry may lag. A number that it has not given yet is of a new replica.
  if (group.value > state_.last_group() || id.value > state_.last_replica()) return false;
  if (starts_.contains(group)) return find_replica(group, id) == nullptr;
  // The groups that a step makes have consecutive numbers.
  return std::none_of(state_.jobs().begin(), state_.jobs().end(), [group](const mkv::Job& job) {
    const auto& made = job.step().others();
    return !made.empty() && made.begin()->group() <= group.value &&
           group.value <= made.rbegin()->group();
  });
}

void Registry::end_step(const mkv::Ending& ending) {
  for (int job = 0; job < state_.jobs_size(); ++job) {
    const mkv::Step& step = state_.jobs(job).step();
    // Two drivers may report the same step. The second report matches no job, and has no effect.
    if (step.number() != ending.number()) continue;
    record(step, ending.kind() == mkv::Ending::DONE);
    if (state_.jobs(job).planned_at() != 0 && step.has_remove()) {
      auto& left = *placements_.at(step.shape().start()).mutable_left_nodes();
      if (left.size() == kLeftNodesKept) left.erase(left.begin());
      left.Add(step.remove().node());
    }
    return advance(job, ending);
  }
}

// A job ends as its last step does.
void Registry::advance(int job, mkv::Ending last) {
  mkv::Job& own = *state_.mutable_jobs(job);
  if (auto step = last.kind() == mkv::Ending::DONE ? plan(own) : std::nullopt) {
    *own.mutable_step() = std::move(*step);
    return;
  }
  if (last.kind() == mkv::Ending::DONE) pin_result(own);
  last.set_number(own.number());
  *last.mutable_shape() = own.shape();
  *state_.add_endings() = std::move(last);
  if (state_.endings_size() > kEndingsKept) state_.mutable_endings()->DeleteSubrange(0, 1);
  state_.mutable_jobs()->DeleteSubrange(job, 1);
}

// Only merges, moves and promotions are ever given up.
void Registry::record(const mkv::Step& step, bool done) {
  mkv::Placement own = extract(step.shape().start());
  mkv::Shape& shape = *own.mutable_shape();
  switch (step.kind()) {
    case mkv::Step::SPLIT:
      reshape(shape, mkv::Command::SPLIT, step);
      for (mkv::Shape& child_shape : children_of(step)) {
        mkv::Placement child = own;
        *child.mutable_shape() = std::move(child_shape);
        child.set_parent(shape.group());
        if (child.pin() == mkv::CUT) child.clear_pin();
        insert(std::move(child));
      }
      break;
    case mkv::Step::MERGE: {
      // A merge that was given up also raises the versions of both groups, as it has in their logs.
      reshape(shape, done ? mkv::Command::ABSORB : mkv::Command::REFUSE, step);
      mkv::Placement source = extract(step.others(0).start());
      reshape(*source.mutable_shape(), mkv::Command::THAW, step);
      if (done) own.set_pin(std::max(own.pin(), source.pin()));
      if (!done) insert(std::move(source));
      break;
    }
    case mkv::Step::MOVE:
      if (!done) break;
      own.clear_replicas();
      for (const mkv::Replica& replica : step.replicas()) {
        if (replica.id() != step.remove().id()) *own.add_replicas() = replica;
      }
      if (step.has_add()) *own.add_replicas() = step.add();
      break;
    case mkv::Step::PROMOTE:
      if (!done) break;
      own.clear_replicas();
      *own.add_replicas() = step.add();
      [[fallthrough]];
    case mkv::Step::OPEN: reshape(shape, mkv::Command::OPEN, step); break;
    default: reshape(shape, mkv::Command::CLOSE, step);
  }
  insert(std::move(own));
  if (marks::are_read()) assert_tiling(*this);
}

void Registry::insert(mkv::Placement placement) {
  const Bytes& start = starts_[GroupId(placement.shape().group())] = placement.shape().start();
  if (placement.shape().id() != 0)
    groups_[placement.shape().id()] = GroupId(placement.shape().group());
  placements_[start] = std::move(placement);
}

mkv::Placement Registry::extract(const Bytes& start) {
  mkv::Placement placement = std::move(placements_.at(start));
  placements_.erase(start);
  starts_.erase(GroupId(placement.shape().group()));
  groups_.erase(placement.shape().id());
  return placement;
}

const mkv::Replica* first_not_in(const Replicas& replicas, const Replicas& others) {
  for (const mkv::Replica& replica : replicas) {
    const auto is_there = [&](const mkv::Replica& other) {
      return other.member() == replica.member();
    };
    if (std::none_of(others.begin(), others.end(), is_there)) return &replica;
  }
  return nullptr;
}

}  // namespace plumbline::placement
