#pragma once

#include <string_view>

#include "network/partition/messages.pb.h"
#include "nodes/base/result.h"

namespace plumbline::placement {

// What a replication policy promises. While no node fails, each one is linearizable.
struct Guarantee {
  const char* name;
  // Writes go through the group's log, and survive the loss of a minority of the replicas.
  // Otherwise there is one replica.
  bool replicated;
  bool survives_restart;
  // Transactions may include other partitions. This needs a vote that is never lost.
  bool votes;
};

// REQUIRES: the policy is one of the enumerators.
const Guarantee& guarantee_of(mkv::Policy policy);
Result<mkv::Policy> parse_policy(std::string_view name);

}  // namespace plumbline::placement
