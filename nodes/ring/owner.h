#pragma once

#include <cstddef>

#include "nodes/base/budget.h"
#include "nodes/ring/local_repo.h"
#include "nodes/ring/remote_repo.h"

namespace plumbline::ring {

// Answers requests about this node's copies. It passes no request on, so none can go round in a
// loop (R-ring-29).
class Owner {
 public:
  // All of them outlive this.
  Owner(World& world, const Options& options, LocalKVRepo& local, RemoteKVRepo& remote)
      : world_(world), options_(options), local_(local), remote_(remote) {}

  // REQUIRES: the request was made under this node's view.
  void receive(NodeId from, Message request);

 private:
  bool takes_writes() const;
  void store(NodeId from, Message request);
  Message get(Yield& yield, const Message& request);
  Message compare(NodeId from) const;
  Message pull(Yield& yield, const Message& request);

  World& world_;
  const Options& options_;
  LocalKVRepo& local_;
  RemoteKVRepo& remote_;
  Budget open_;  // reads
};

}  // namespace plumbline::ring
