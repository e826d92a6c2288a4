#pragma once

#include <map>
#include <memory>
#include <string>

#include "nodes/fiber/write_window.h"
#include "nodes/replica/connection.h"
#include "nodes/replica/group.h"
#include "nodes/world/world.h"

namespace plumbline::replica {

class PortObserver;
class Relay;

// Serves the clients of a node over frames of Protobuf (network/wire): commands and reads of the
// map, and what operators ask for. Each request names its group.
class ClientPort {
 public:
  using Groups = std::map<GroupId, std::unique_ptr<Group>>;

  // `options` and `groups` outlive this.
  ClientPort(World& world, const ReplicaOptions& options, const Groups& groups)
      : world_(world),
        options_(options),
        groups_(groups),
        clients_(std::make_shared<Clients>(Clients::Limits{.connections = options.clients_max},
                                           options.notice)) {}

  // Spawns the fibers that accept connections.
  void start();
  // See port_observer.h. REQUIRES: it lives as long as the node's fibers.
  void set_observer(PortObserver& observer) { observer_ = &observer; }
  // May be null.
  PortObserver* observer() const { return observer_; }
  // For what concerns the whole node.
  void add_to_status(std::function<void(wire::Status&)> add) { add_to_status_ = std::move(add); }

 private:
  using ServeHttp = ReplicaOptions::ServeHttp;

  void accept(Yield& yield, const Address& address, const ServeHttp& serve_http);
  void serve(std::unique_ptr<Stream> stream, Connection::Place place, Bytes received = {});
  void handle(const std::shared_ptr<Connection>& client, BytesView bytes);
  void execute_with_current_rights(const std::shared_ptr<Connection>& client, Group* group,
                                   wire::ClientRequest request);
  void execute(const std::shared_ptr<Connection>& client, Group* group,
               wire::ClientRequest& request, Room room, WriteWindow::Pass pass = {});
  void handle_status(Connection& client, std::uint64_t request, const Group& group);
  std::string unknown_group(GroupId id) const;

  World& world_;
  const ReplicaOptions& options_;
  const Groups& groups_;
  PortObserver* observer_ = nullptr;
  const std::shared_ptr<Clients> clients_;
  std::function<void(wire::Status&)> add_to_status_;
  std::shared_ptr<Relay> relay_;  // from start() on
  WriteWindow window_{world_};
};

}  // namespace plumbline::replica
