#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "network/partition/command.pb.h"
#include "nodes/base/ids.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::placement {

inline constexpr GroupId kRegistryGroup{1};
// It begins with all keys. Splits make the others.
inline constexpr GroupId kFirstGroup{2};
inline constexpr int kReplicasMax = 7;

using Replicas = google::protobuf::RepeatedPtrField<mkv::Replica>;

// Why no registry would accept the job, for a person.
std::optional<std::string> problem_of(const mkv::Job& job);

// The ranges and replicas of all groups, and every unfinished job with its present step.
//
// The groups always cover all keys, without overlap. Keys of no partition belong to vacant groups,
// so that timestamps and locks outlive a partition. A group is part of one job at a time.
class Registry {
 public:
  using Placements = std::map<Bytes, mkv::Placement, std::less<>>;  // by start

  Registry() = default;
  explicit Registry(mkv::RegistryState saved);
  mkv::RegistryState save() const;

  // DONE with the number of the job if it has begun. Otherwise nothing has changed.
  mkv::Ending begin(mkv::Job job);
  // Plans the job's next step. Does nothing if the step has ended before.
  void end_step(const mkv::Ending& ending);

  const Placements& placements() const { return placements_; }
  const mkv::RegistryState& state() const { return state_; }
  bool has(GroupId group) const { return starts_.contains(group); }
  // The job FOUND has ended, so the store has had its first partitions.
  bool is_created() const;
  bool is_draining(std::uint32_t member) const;
  // Each returns null if there is none.
  const mkv::Placement* find(BytesView key) const;
  const mkv::Placement* find(GroupId group) const;
  const mkv::Placement* find_partition(std::uint64_t id) const;
  // By its partition, or by its number if `id` is zero and the group is vacant.
  const mkv::Placement* find_named(std::uint64_t id, GroupId group) const;
  const mkv::Job* find_job(BytesView key) const;
  const mkv::Step* find_step(std::uint64_t number) const;
  const mkv::Ending* find_ending(std::uint64_t job) const;
  // Also finds one that a move is adding.
  const mkv::Replica* find_replica(GroupId group, ReplicaId id) const;
  std::vector<const mkv::Placement*> overlapping(Range range) const;

  // The replica will never be a member again. False for one that is newer than this registry.
  bool has_ended(GroupId group, ReplicaId id) const;

 private:
  using Refusal = std::optional<mkv::Ending>;

  // admission.cc
  Refusal find_range(mkv::Job& job) const;
  bool is_outdated(const mkv::Job& job) const;
  Refusal check(const mkv::Job& job) const;
  Refusal check_add(const mkv::Job& job) const;
  Refusal check_remove(const mkv::Job& job) const;
  void found(const mkv::Job& job);
  void end_job_that_needs(GroupId group);

  // steering.cc: what operators tell the planner.
  void steer(const mkv::Job& job);
  void pin_result(const mkv::Job& job);
  void end_drain(std::uint32_t member);

  // planning.cc. Nothing: the job is complete.
  std::optional<mkv::Step> plan(const mkv::Job& job);
  std::optional<mkv::Step> plan_add(const mkv::Job& job);
  std::optional<mkv::Step> plan_move(const mkv::Placement& from, const Replicas& to);
  mkv::Step plan_merge(const mkv::Placement& target);
  mkv::Step plan_split(const mkv::Placement& parent, const std::vector<Bytes>& keys);
  mkv::Step make_step(mkv::Step::Kind kind, const mkv::Placement& of);
  mkv::Replica make_replica(mkv::Replica on);
  std::uint32_t make_group();

  void advance(int job, mkv::Ending last);
  void record(const mkv::Step& step, bool done);
  void insert(mkv::Placement placement);
  mkv::Placement extract(const Bytes& start);

  mkv::RegistryState state_;  // without the placements
  Placements placements_;
  std::map<GroupId, Bytes> starts_;
  std::map<std::uint64_t, GroupId> groups_;  // by partition
};

// The first of `replicas` whose disk has none of `others`; null if there is none.
const mkv::Replica* first_not_in(const Replicas& replicas, const Replicas& others);

}  // namespace plumbline::placement
