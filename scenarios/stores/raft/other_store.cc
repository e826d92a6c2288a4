#include "scenarios/stores/raft/other_store.h"

#include <algorithm>
#include <memory>
#include <string>

#include "nodes/replica/replica.h"
#include "scenarios/cluster/cluster.h"
#include "sim/world.h"

namespace plumbline::scenarios {
namespace {

constexpr std::uint64_t kWritesMax = 60;
constexpr std::uint64_t kRestartsMax = 4;
constexpr Duration kElection = seconds(5);
constexpr Duration kWrite = milliseconds(5);
constexpr Duration kSettle = seconds(1);

// The others have the numbers of their nodes, and this one may have joined its store later.
std::vector<replica::Member> members_with(const replica::ReplicaOptions& options, NodeId node) {
  std::vector<replica::Member> members = options.members;
  std::erase_if(members, [node](const replica::Member& member) { return member.node == node; });
  members.push_back({options.self, node});
  return members;
}

class OtherStore {
 public:
  OtherStore(const MakeReplica& make_replica, const replica::ReplicaOptions& options,
             std::uint64_t seed)
      : options_(options), simulation_(options_of(seed)) {
    options_.members = members_with(options, options.log.identity.node);
    options_.join = false;
    for (const replica::Member& member : options_.members) {
      simulation_.add_node(member.node, name_of(member.node), [&, member](World& world) {
        replica::ReplicaOptions own = options_;
        own.self = member.replica;
        own.client_address.host = name_of(member.node);
        own.log.identity.node = member.node;
        return make_replica(world, std::move(own));
      });
    }
  }

  sim::DiskState fill(NodeId node) {
    KeyedRandom& random = simulation_.random();
    for (std::uint64_t i = random.below(Key("other_store.restarts"), kRestartsMax); i > 0; --i) {
      restart();
    }
    replica::Replica& leader = restart();
    for (std::uint64_t i = random.below(Key("other_store.writes"), kWritesMax); i > 0; --i) {
      const replica::Command put{.key = std::to_string(i % 5), .value = "other"};
      leader.group(options_.group)
          ->propose(leader.options().encode_command(put), [](const replica::Reply&) {});
      simulation_.run_for(kWrite);
    }
    // A disk that has never heard of an identity is as good as an empty one.
    simulation_.run_for(kSettle);
    simulation_.kill(node);
    sim::DiskState disk;
    simulation_.swap_disk(node, disk);
    return disk;
  }

 private:
  static sim::Options options_of(std::uint64_t seed) {
    sim::Options options;
    options.seed = seed;
    return options;
  }

  replica::Replica& restart() {
    for (const NodeId node : simulation_.nodes()) simulation_.kill(node);
    for (const NodeId node : simulation_.nodes()) simulation_.start(node);
    replica::Replica* leader = nullptr;
    const auto is_elected = [&] {
      for (const NodeId node : simulation_.nodes()) {
        auto* const replica = replica::replica_in(simulation_.node(node));
        const raft::Raft* const core = replica->core();
        if (core != nullptr && core->leading() != nullptr) leader = replica;
      }
      return leader != nullptr && leader->group(options_.group)->identity();
    };
    simulation_.run_until(is_elected, simulation_.now() + kElection);
    PLUMB_ASSERT(is_elected(), "a store without faults elects a leader");
    return *leader;
  }

  replica::ReplicaOptions options_;
  sim::Simulation simulation_;
};

}  // namespace

sim::DiskState disk_of_other_store(const MakeReplica& make_replica,
                                   const replica::ReplicaOptions& options, std::uint64_t seed) {
  return OtherStore(make_replica, options, seed).fill(options.log.identity.node);
}

}  // namespace plumbline::scenarios
