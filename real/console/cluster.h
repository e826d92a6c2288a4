#pragma once

#include <cstdint>
#include <map>

#include "network/wire/messages.pb.h"
#include "nodes/replica/replica.h"
#include "real/browse/json_text.h"

namespace plumbline::console {

// The state of all members, as each of them reports it. It needs no leader.
class Cluster {
 public:
  Cluster(World& world, const replica::Replica& node) : world_(world), node_(node) {}

  // Suspends for a second at most.
  browse::Object describe(Yield& yield);

 private:
  using Statuses = std::map<std::uint32_t, wire::Status>;  // by replica

  Statuses ask_all(Yield& yield, const wire::Status& own);
  void note_contacts(const Statuses& statuses);

  World& world_;
  const replica::Replica& node_;
  // When this member or a leader last received something from a replica.
  std::map<std::uint32_t, Instant> contacts_;
};

}  // namespace plumbline::console
