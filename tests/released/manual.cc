// Uses the headers that the manual of 1ec4098 names, and that this release did not install.

#include "nodes/partition/node.h"
#include "nodes/partition/options.h"
#include "nodes/partition_client/client.h"
#include "nodes/raft/invariant_names.h"
#include "nodes/replica/group_host.h"
#include "scenarios/model/raft_quotient.h"

namespace plumbline {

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
