#include "nodes/service/raft_front/readiness.h"

#include <algorithm>
#include <utility>

#include "nodes/base/why.h"
#include "nodes/raft/membership.h"
#include "nodes/replica/attempts.h"

namespace plumbline::service {
namespace {

constexpr Duration kReadyWithin = seconds(5);
// A check that meets a change of the leader tries again for so long.
constexpr Duration kElectionPatience = seconds(1);

// Members whose disks are full or hang still confirm reads. Only a write that waits shows them.
Problem check_commit(Yield& yield, World& world, const replica::Group& group) {
  const raft::Raft& core = *group.core();
  const LogIndex before = core.commit();
  const Instant end = world.clock.now() + kReadyWithin;
  while (core.leader() && core.commit() == before && core.last_index() > before) {
    if (world.clock.now() >= end)
      return because(why::kNodesMissing, "no quorum stores new entries; check the members' disks");
    world.tasks.sleep_until(yield, world.clock.now() + replica::kAgainEvery);
  }
  return std::nullopt;
}

}  // namespace

bool is_learner(const replica::Group& group) {
  return raft::find_learner(group.core()->configuration(), group.options().self) != nullptr;
}

Problem check_linearizable_read(Yield& yield, World& world, replica::Group& group,
                                const std::string& error_prefix) {
  const auto no_leader = [&] {
    return problem_because(why::kNoLeader, error_prefix + "no leader");
  };
  if (!group.core()->leader()) return no_leader();
  const Instant began = world.clock.now();
  const replica::Reply reply = replica::try_until(yield, world, began + kElectionPatience, [&] {
    return replica::wait_for(yield, world, began + kReadyWithin, [&](replica::Done done) {
      group.catch_up(/*from_here=*/false, std::move(done));
    });
  });
  if (reply.how == replica::Ended::kDone) return std::nullopt;
  if (!group.core()->leader()) return no_leader();
  return problem_because(why::kLate, error_prefix + "request timed out");
}

void add_raft_checks(Probes& probes, World& world, replica::Group& group,
                     const std::string& error_prefix) {
  const auto read = [&world, &group, error_prefix](Yield& yield) {
    return check_linearizable_read(yield, world, group, error_prefix);
  };
  const auto voter = [&group](Yield&) {
    return is_learner(group) ? because(why::kLearner, "not supported for learner") : Problem();
  };
  const auto space = [&group](Yield&) {
    return group.disk_is_full() ? because(why::kDiskFull, "the disk is full") : Problem();
  };
  const auto commit = [&world, &group](Yield& yield) { return check_commit(yield, world, group); };
  probes.add({.name = "linearizable_read", .run = read});
  probes.add({.name = "non_learner", .run = voter});
  // A full node stays ready, so that clients reach it for reads, and for the deletes that cure it.
  probes.add({.name = "disk_space", .run = space, .is_quiet = true, .is_apart = true});
  probes.add({.name = "commit", .run = commit, .is_quiet = true});
}

}  // namespace plumbline::service
