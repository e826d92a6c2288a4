#pragma once

#include <cstdint>
#include <optional>

#include "scenarios/workload/workload.h"

namespace plumbline::scenarios {

// Whether the node is one of a client's `few` servers, as in WorkloadSpec::servers_known. Each
// client begins to count at another initial node, so it always reaches one that it knows.
inline bool is_among_servers(NodeId node, const std::optional<Range>& few, const ClientSlot& client,
                             const Scenario& drawn) {
  const std::int64_t nodes = drawn.cluster.nodes.low;
  const bool is_restored = node.value > nodes + drawn.cluster.spares.low;
  return !few || is_restored ||
         (node.value <= nodes && (node.value + client.id) % nodes < few->low);
}

}  // namespace plumbline::scenarios
