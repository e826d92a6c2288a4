#pragma once

#include <cstdint>

#include "nodes/world/streams.h"

namespace plumbline {

// Where an accepted connection comes from.
enum class StreamOrigin : std::uint8_t {
  kRemote,    // another machine, or it is not known
  kLoopback,  // this machine
  kNode,      // another node of the cluster, through the port for nodes (node_streams.h)
};

// Implemented by streams that know their origin.
class KnowsOrigin {
 public:
  virtual ~KnowsOrigin() = default;
  virtual StreamOrigin origin() const = 0;
};

inline StreamOrigin origin_of(const Stream& stream) {
  const auto* const known = dynamic_cast<const KnowsOrigin*>(&stream);
  return known == nullptr ? StreamOrigin::kRemote : known->origin();
}

}  // namespace plumbline
