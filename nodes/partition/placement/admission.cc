#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/partition/placement/registry.h"
#include "nodes/partition/placement/shape.h"

namespace plumbline::placement {
namespace {

constexpr std::uint64_t kChosenIdMax = UINT32_MAX;
constexpr int kSplitKeysMax = 10'000;
constexpr int kJobsMax = 64;
// In numbers of jobs and steps. The registry keeps the endings of more jobs than that.
constexpr std::uint64_t kPlanAgeMax = 128;

mkv::Ending refuse(mkv::Ending::Kind kind, std::string detail) {
  mkv::Ending ending;
  ending.set_kind(kind);
  ending.set_detail(std::move(detail));
  return ending;
}

mkv::Ending invalid(std::string detail) { return refuse(mkv::Ending::INVALID, std::move(detail)); }

std::string title(const mkv::Shape& shape) { return "partition " + std::to_string(shape.id()); }

std::string title_and_range(const mkv::Shape& shape) {
  return title(shape) + " has " + describe(range_of(shape));
}

bool adds(const mkv::Job& job) {
  return job.kind() == mkv::Job::ADD || job.kind() == mkv::Job::FOUND;
}

std::optional<std::string> problem_of_keys(const mkv::Job& job) {
  if (job.keys_size() > kSplitKeysMax || (job.kind() == mkv::Job::SPLIT && job.keys().empty())) {
    return "a split takes 1 to " + std::to_string(kSplitKeysMax) + " keys, not " +
           std::to_string(job.keys_size());
  }
  const Range range = range_of(job.shape());
  if (range.empty())
    return "the end " + quote(range.end) + " is not greater than the start " + quote(range.start);
  std::size_t longest = std::max(range.start.size(), range.end.size());
  BytesView before;
  for (const Bytes& key : job.keys()) {
    if (key <= before)
      return quote(key) + " is not greater than " + quote(before) +
             "; give the keys in rising order";
    longest = std::max(longest, key.size());
    before = key;
  }
  if (longest <= kKeyBytesMax) return std::nullopt;
  return because(why::kByModel, "a key has " + std::to_string(longest) + " bytes; the limit is " +
                                    std::to_string(kKeyBytesMax));
}

std::optional<mkv::Ending> check_merge(const mkv::Placement& target, const mkv::Placement& source) {
  const mkv::Shape& left = target.shape();
  const mkv::Shape& right = source.shape();
  const std::string both = title(left) + " and " + title(right);
  if (!are_alike(left, right)) return invalid(both + " differ in policy or stages");
  if (is_unlogged(left) && first_not_in(target.replicas(), source.replicas()) != nullptr) {
    return invalid(both + " are on different nodes, and their policy allows no move");
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> problem_of(const mkv::Job& job) {
  if (auto problem = problem_of_keys(job)) return problem;
  const mkv::Shape& shape = job.shape();
  if (!mkv::Job::Kind_IsValid(job.kind()))
    return "unknown kind of change " + std::to_string(job.kind());
  if (!mkv::Policy_IsValid(shape.policy()))
    return "unknown policy " + std::to_string(shape.policy());
  if (adds(job) && shape.id() > kChosenIdMax) {
    return "the id " + std::to_string(shape.id()) + " is greater than " +
           std::to_string(kChosenIdMax);
  }
  if (!adds(job) && job.kind() != mkv::Job::MOVE && job.kind() != mkv::Job::PROMOTE &&
      job.kind() != mkv::Job::RESET)
    return std::nullopt;
  std::set<std::uint32_t> nodes;
  for (const mkv::Replica& replica : job.replicas()) {
    if (!nodes.insert(replica.node()).second)
      return "node " + std::to_string(replica.node()) + " is named twice";
  }
  const bool replicated = guarantee_of(shape.policy()).replicated;
  if (!nodes.empty() && job.replicas_size() <= (replicated ? kReplicasMax : 1)) return std::nullopt;
  return std::to_string(nodes.size()) + " nodes are named; the policy takes " +
         (replicated ? "1 to " + std::to_string(kReplicasMax) : "one");
}

mkv::Ending Registry::begin(mkv::Job job) {
  if (auto problem = problem_of(job)) return invalid(std::move(*problem));
  if (job.kind() == mkv::Job::FOUND) {
    if (!placements_.empty()) return refuse(mkv::Ending::EXISTS, "the store exists already");
    found(job);
  }
  if (placements_.empty())
    return refuse(mkv::Ending::BUSY,
                  because(why::kPartitionsChanging, "the store is being created"));
  if (Refusal refusal = find_range(job)) return *refusal;
  if (job.kind() == mkv::Job::RESET)
    end_job_that_needs(GroupId(find(job.start())->shape().group()));
  // The placements change only when a step ends, so check() cannot see what an open job will do.
  // Without this rule, two jobs could both find a range free, or reshape the same group.
  const auto is_in_the_way = [&](const mkv::Job& other) {
    return range_of(other).overlaps(range_of(job));
  };
  const bool must_wait = state_.jobs_size() >= kJobsMax ||
                         std::any_of(state_.jobs().begin(), state_.jobs().end(), is_in_the_way);
  // Steering has no steps, but a pin needs a range that stays.
  const bool passes = job.kind() == mkv::Job::STEER && job.shape().id() == 0;
  if ((must_wait && !passes) || is_outdated(job)) {
    return refuse(mkv::Ending::BUSY,
                  because(why::kPartitionsChanging,
                          "another change is in progress; try again when it has ended"));
  }
  if (Refusal refusal = check(job)) return *refusal;

  if (adds(job) && job.shape().id() == 0) job.mutable_shape()->set_id(state_.last_id() + 1);
  state_.set_last_id(std::max(state_.last_id(), job.shape().id()));
  state_.set_last_number(state_.last_number() + 1);
  job.set_number(state_.last_number());
  mkv::Ending begun;
  begun.set_number(job.number());
  steer(job);
  *state_.add_jobs() = std::move(job);
  advance(state_.jobs_size() - 1, begun);
  return begun;
}

// The planner or a reset has chosen the job for groups that another job has changed since.
bool Registry::is_outdated(const mkv::Job& job) const {
  const auto is_later = [&](const mkv::Ending& other) {
    return other.number() > job.planned_at() && range_of(other.shape()).overlaps(range_of(job));
  };
  return job.planned_at() != 0 &&
         (state_.last_number() > job.planned_at() + kPlanAgeMax ||
          std::any_of(state_.endings().begin(), state_.endings().end(), is_later));
}

void Registry::found(const mkv::Job& job) {
  state_.set_last_group(kFirstGroup.value);
  mkv::Placement first;
  first.mutable_shape()->set_group(kFirstGroup.value);
  for (const mkv::Replica& on : job.replicas()) *first.add_replicas() = make_replica(on);
  *state_.mutable_founders() = first.replicas();
  insert(std::move(first));
}

// A step of a group without any replica would never end. The other groups of that step are on the
// same members, so none of them is left half changed.
void Registry::end_job_that_needs(GroupId group) {
  for (int job = 0; job < state_.jobs_size(); ++job) {
    const mkv::Step& step = state_.jobs(job).step();
    const bool is_source = step.kind() == mkv::Step::MERGE && step.others(0).group() == group.value;
    if (step.shape().group() != group.value && !is_source) continue;
    return advance(job,
                   refuse(mkv::Ending::GIVEN_UP,
                          because(why::kNoMajority,
                                  "the change was given up, because its partition was reset")));
  }
}

// Fills in the keys that the job is about, and the range of the groups that have them.
Registry::Refusal Registry::find_range(mkv::Job& job) const {
  mkv::Shape& wanted = *job.mutable_shape();
  const bool may_lack_id = job.kind() == mkv::Job::REMOVE || job.kind() == mkv::Job::STEER;
  const bool has_range = adds(job) || (may_lack_id && wanted.id() == 0);
  if (!has_range) {
    const mkv::Placement* const named = find_named(wanted.id(), GroupId(wanted.group()));
    if (named == nullptr) return refuse(mkv::Ending::NO_PARTITION, "there is no " + title(wanted));
    set_range(wanted, range_of(named->shape()));
  }
  if (job.kind() == mkv::Job::MERGE) {
    const mkv::Shape& next = find(wanted.end())->shape();
    if (wanted.end().empty() || next.id() == 0)
      return invalid("no partition begins where " + title(wanted) +
                     " ends; name the first of two adjacent partitions");
    wanted.set_end(next.end());
  }
  // A job reserves whole groups, because two jobs on different keys of one group would collide.
  const auto groups = overlapping(range_of(wanted));
  set_range(job, {groups.front()->shape().start(), groups.back()->shape().end()});
  return std::nullopt;
}

Registry::Refusal Registry::check(const mkv::Job& job) const {
  const mkv::Placement& first = *find(job.start());
  const mkv::Shape& shape = first.shape();
  for (const Bytes& key : job.keys()) {
    if (key != job.shape().start() && range_of(job.shape()).contains(key)) continue;
    return invalid("cannot split at " + quote(key) + ": " + title_and_range(job.shape()));
  }
  switch (job.kind()) {
    case mkv::Job::REMOVE: return check_remove(job);
    case mkv::Job::RESET:
    case mkv::Job::STEER:
    case mkv::Job::SPLIT: return std::nullopt;
    case mkv::Job::MERGE: return check_merge(first, *find(shape.end()));
    case mkv::Job::MOVE:
      if (!is_unlogged(shape)) return std::nullopt;
      return invalid(title(shape) +
                     " has no log, so it cannot move while it serves; remove it, and add it on the "
                     "other node");
    case mkv::Job::PROMOTE:
      // The replica was examined before the job entered the log. That holds only for this version.
      if (shape.version() == job.shape().version() &&
          first_not_in(job.replicas(), first.replicas()) == nullptr)
        return std::nullopt;
      return invalid(title(shape) + " has changed meanwhile; try again");
    default: return check_add(job);
  }
}

Registry::Refusal Registry::check_add(const mkv::Job& job) const {
  for (const mkv::Placement* one : overlapping(range_of(job))) {
    if (one->shape().id() != 0)
      return refuse(mkv::Ending::EXISTS, "the range overlaps: " + title_and_range(one->shape()));
  }
  const std::uint64_t id = job.shape().id();
  bool is_taken = find_partition(id) != nullptr;
  // Open jobs have taken ids that no placement shows yet.
  for (const mkv::Job& other : state_.jobs()) {
    is_taken |= other.shape().id() == id;
    for (const mkv::Shape& made : other.step().others()) is_taken |= made.id() == id;
  }
  if (id == 0 || !is_taken) return std::nullopt;
  return refuse(mkv::Ending::EXISTS,
                title(job.shape()) + " exists already; choose another id, or none");
}

Registry::Refusal Registry::check_remove(const mkv::Job& job) const {
  const Range wanted = range_of(job.shape());
  bool has_partition = false;
  for (const mkv::Placement* one : overlapping(wanted)) {
    const Range own = range_of(one->shape());
    if (one->shape().id() == 0) continue;
    if (own.within(wanted) != own)
      return invalid(title_and_range(one->shape()) + "; split it to remove only a part");
    has_partition = true;
  }
  if (has_partition || job.purge()) return std::nullopt;
  return refuse(mkv::Ending::NO_PARTITION, "no partition has any of " + describe(wanted));
}

}  // namespace plumbline::placement
