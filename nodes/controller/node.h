#pragma once

#include <memory>

#include "network/http1/server.h"
#include "nodes/controller/options.h"
#include "nodes/replica/replica.h"

namespace plumbline::controller {

class LiveState;
class Store;

// A member of the controller. Its port serves HTTP and gRPC.
class Node final : public replica::Replica {
 public:
  static constexpr const char* kDirectory = "namespaces";  // of the database

  Node(World& world, replica::ReplicaOptions replica, Options options = {});
  ~Node() override;

  // For further routes.
  http1::Server& http();
  Store& store();

 private:
  class Service;

  Node(World& world, replica::ReplicaOptions replica, Options options,
       const std::shared_ptr<LiveState>& live);

  // Clients are served when the log is recovered, long after the constructor.
  std::unique_ptr<Service> service_;
};

}  // namespace plumbline::controller
