// Uses the headers that the manual of 1ec4098 names, and that this release did not install.

#include <memory>
#include <type_traits>

#include "nodes/partition/node.h"
#include "nodes/partition/options.h"
#include "nodes/partition_client/client.h"
#include "nodes/raft/invariant_names.h"
#include "nodes/replica/group_host.h"
#include "real/console/nodes.h"
#include "scenarios/model/raft_quotient.h"
#include "scenarios/raft/replica_system.h"

namespace plumbline {

// Programs use the nodes that these functions return as a Replica.
template <class Made, class... Arguments>
constexpr bool makes_replica(std::unique_ptr<Made> (* /*make*/)(Arguments...)) {
  return std::is_convertible_v<Made*, replica::Replica*>;
}
static_assert(makes_replica(console::make_controller) && makes_replica(console::make_mvcc) &&
              makes_replica(console::make_map));
static_assert(
    std::is_same_v<scenarios::MakeReplica::result_type, std::unique_ptr<replica::Replica>>);
static_assert(
    std::is_same_v<scenarios::MakeReplicaOf::result_type, std::unique_ptr<replica::Replica>>);

// This function is only compiled and linked.
partition::Outcome use_partitions(World& world, Yield& yield, replica::GroupHost& host) {
  host.started();
  partition::Options options;
  options.policy = mkv::MEMORY;
  options.make_store = state_store::make_memory_store;
  options.functions["tenfold"] = [](std::optional<BytesView> value, BytesView) {
    return Bytes(value.value_or("")) + "0";
  };
  const partition::Node node(world, {}, options);
  return partition::Client(world, {}).get(yield, raft::invariant::kLogMatching, world.clock.now());
}

}  // namespace plumbline

int main() {
  const plumbline::ReplicaId one(1);
  const plumbline::ReplicaId two(2);
  return plumbline::model::renamed(one, {two, one}) == two ? 0 : 1;
}
