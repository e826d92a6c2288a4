#pragma once

#include <cstdint>

#include "nodes/etcd/members/member_options.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/replica/group.h"

namespace plumbline::etcd {

// The long responses to the writes of this member's clients (outline.h). The limits of a member
// decide only what it proposes and what it builds, and never what a command does.
class WriteResponses {
 public:
  WriteResponses(World& world, replica::Group& group, const RequestLimits& limits)
      : world_(world), group_(group), limits_(limits) {}

  // Whether a write needs check().
  bool may_be_too_large(const Review& reviewed) const;
  // Refuses a write whose response would fit no message, or whose kept values would need too much
  // memory, in this member's present state.
  http2::GrpcStatus check(Yield& yield, const Request& request) const;

 private:
  std::uint64_t bytes_max() const;

  World& world_;
  replica::Group& group_;
  const RequestLimits limits_;
};

}  // namespace plumbline::etcd
