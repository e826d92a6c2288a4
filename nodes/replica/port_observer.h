#pragma once

#include <cstddef>
#include <memory>

#include "network/wire/messages.pb.h"
#include "nodes/world/streams.h"

namespace plumbline::replica {

// Sees the requests in frames on one connection, and their replies. It may be destroyed after the
// PortObserver that has made it.
class RequestObserver {
 public:
  virtual ~RequestObserver() = default;
  virtual void begin(const wire::ClientRequest& request) = 0;
  // Also called if the client has gone.
  virtual void end(const wire::ClientReply& reply) = 0;
};

// The front of a node (nodes/service/raft_front), as a Replica sees it.
class PortObserver {
 public:
  virtual ~PortObserver() = default;

  // For each connection with frames. Returns the stream to use. `received` bytes were read before.
  virtual std::unique_ptr<Stream> observe(std::unique_ptr<Stream> stream, std::size_t received) = 0;
  virtual std::shared_ptr<RequestObserver> observe_requests() = 0;

  // The node stops in good order. It then waits a short time for clients_have_left().
  virtual void send_clients_away() = 0;
  virtual bool clients_have_left() const = 0;
};

}  // namespace plumbline::replica
