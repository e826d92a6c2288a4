#pragma once

#include <cstdint>

#include "nodes/etcd/requests.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

// A linearizable read waits until its member has applied all that was committed before. A range
// that names a revision need not wait for a large command, which cannot change what that revision
// shows. Only the revision in the response's header is then the one before that command.
namespace plumbline::etcd {

class PastReads {
 public:
  PastReads(World& world, replica::Group& group) : world_(world), group_(group) {}

  // Suspends until this member can answer the request from what it has. False: the request names no
  // earlier revision, or the leader or this member is too slow. Then it must take the usual way.
  bool catch_up(Yield& yield, const Request& request, Instant deadline);

 private:
  bool stays_readable(std::int64_t revision, LogIndex until) const;

  World& world_;
  replica::Group& group_;
};

}  // namespace plumbline::etcd
