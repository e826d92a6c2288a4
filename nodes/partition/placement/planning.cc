#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/partition/placement/registry.h"

namespace plumbline::placement {

// A plan is made from the placements alone. A version below the job's number shows that no step of
// the job has reached the group yet.
std::optional<mkv::Step> Registry::plan(const mkv::Job& job) {
  const mkv::Shape& wanted = job.shape();
  // Only a vacant group can reach beyond the keys of a job.
  for (const Bytes& edge : {wanted.start(), wanted.end()}) {
    if (!placements_.contains(edge)) return plan_split(*find(edge), {edge});
  }
  const mkv::Placement& first = *find(wanted.start());
  const bool is_untouched = first.shape().version() < job.number();
  switch (job.kind()) {
    case mkv::Job::STEER: return std::nullopt;
    case mkv::Job::REMOVE: {
      const bool has_closed = job.step().kind() == mkv::Step::CLOSE;
      const Bytes& next = has_closed ? job.step().shape().end() : wanted.start();
      if (has_closed && next == wanted.end()) return std::nullopt;
      mkv::Step step = make_step(mkv::Step::CLOSE, *find(next));
      step.set_purge(job.purge());
      return step;
    }
    case mkv::Job::SPLIT:
      if (!is_untouched) return std::nullopt;
      return plan_split(first, {job.keys().begin(), job.keys().end()});
    case mkv::Job::MERGE: return is_untouched ? std::optional(plan_merge(first)) : std::nullopt;
    case mkv::Job::MOVE: return plan_move(first, job.replicas());
    case mkv::Job::RESET:
    case mkv::Job::PROMOTE: {
      const bool resets = job.kind() == mkv::Job::RESET;
      if (!is_untouched) return resets ? plan_move(first, job.replicas()) : std::nullopt;
      mkv::Step step = make_step(mkv::Step::PROMOTE, first);
      step.set_purge(resets);
      *step.mutable_add() = make_replica(job.replicas(0));
      // The keys go to a new group, so that old replicas that return take no part in its log.
      (*step.add_others() = first.shape()).set_group(make_group());
      return step;
    }
    default: return plan_add(job);
  }
}

std::optional<mkv::Step> Registry::plan_add(const mkv::Job& job) {
  const mkv::Placement& first = *find(job.shape().start());
  const bool is_whole = first.shape().end() == job.shape().end();
  if (first.shape().id() != 0) {
    if (!is_whole || job.keys().empty()) return std::nullopt;
    return plan_split(first, {job.keys().begin(), job.keys().end()});
  }
  if (!is_whole) return plan_merge(first);
  if (auto move = plan_move(first, job.replicas())) return move;
  mkv::Step step = make_step(mkv::Step::OPEN, first);
  (*step.add_others() = job.shape()).set_group(first.shape().group());
  return step;
}

std::optional<mkv::Step> Registry::plan_move(const mkv::Placement& from, const Replicas& to) {
  const mkv::Replica* const missing = first_not_in(to, from.replicas());
  const mkv::Replica* surplus = first_not_in(from.replicas(), to);
  if (missing == nullptr && surplus == nullptr) return std::nullopt;
  mkv::Step step = make_step(mkv::Step::MOVE, from);
  if (missing != nullptr) *step.mutable_add() = make_replica(*missing);
  // A node with a new disk replaces its own replica, so that no node is ever listed twice.
  for (const mkv::Replica& replica : from.replicas()) {
    if (replica.node() == step.add().node()) surplus = &replica;
  }
  if (surplus != nullptr) *step.mutable_remove() = *surplus;
  return step;
}

mkv::Step Registry::plan_merge(const mkv::Placement& target) {
  const mkv::Placement& source = *find(target.shape().end());
  // A merge copies no rows, so the source first moves to the nodes of the target.
  if (auto move = plan_move(source, target.replicas())) return *move;
  mkv::Step step = make_step(mkv::Step::MERGE, target);
  *step.add_others() = source.shape();
  return step;
}

mkv::Step Registry::plan_split(const mkv::Placement& parent, const std::vector<Bytes>& keys) {
  mkv::Step step = make_step(mkv::Step::SPLIT, parent);
  for (const Bytes& key : keys) {
    mkv::Shape& child = *step.add_others();
    child.set_group(make_group());
    child.set_start(key);
    if (parent.shape().id() == 0) continue;
    state_.set_last_id(state_.last_id() + 1);
    child.set_id(state_.last_id());
  }
  return step;
}

mkv::Step Registry::make_step(mkv::Step::Kind kind, const mkv::Placement& of) {
  state_.set_last_number(state_.last_number() + 1);
  mkv::Step step;
  step.set_number(state_.last_number());
  step.set_kind(kind);
  *step.mutable_shape() = of.shape();
  *step.mutable_replicas() = of.replicas();
  return step;
}

mkv::Replica Registry::make_replica(mkv::Replica on) {
  state_.set_last_replica(state_.last_replica() + 1);
  on.set_id(state_.last_replica());
  return on;
}

std::uint32_t Registry::make_group() {
  state_.set_last_group(state_.last_group() + 1);
  return state_.last_group();
}

}  // namespace plumbline::placement
