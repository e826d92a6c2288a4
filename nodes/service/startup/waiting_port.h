#pragma once

#include <memory>
#include <string>
#include <vector>

#include "nodes/fiber/accept.h"
#include "nodes/replica/options.h"
#include "nodes/service/front/front.h"

namespace plumbline::startup {

// The port for clients of an empty node that waits for its cluster. It answers `plumbctl status`
// and the health checks, and refuses all other requests. It must live as long as the world's tasks.
class WaitingPort {
 public:
  // `for_peers` is the node's own address. `node` is zero if the cluster is to choose the number.
  WaitingPort(World& world, const std::string& store, NodeId node, const Address& for_peers);

  Status open(const replica::ReplicaOptions& options, const std::vector<Address>& join_to);
  void set_reason(const Error& why);
  const wire::Status& status() const { return status_; }
  // The address is free afterwards.
  void close();

 private:
  void serve(std::unique_ptr<Stream> stream, Bytes received, replica::Connection::Place place);

  World& world_;
  wire::Status status_;
  service::Front front_;
  const Reception reception_;  // accepted connections use it after close() too
  std::shared_ptr<Clients> clients_;
  std::unique_ptr<Listener> listener_;
  TaskId accepting_;
};

}  // namespace plumbline::startup
