#pragma once

#include <memory>
#include <string>

#include "network/http2/call.h"
#include "network/http2/reply.h"
#include "nodes/world/world.h"

namespace plumbline::http2 {

// A call as its client sees it. The call is cancelled when this is destroyed before its end.
class ClientCall : public Call {
 public:
  ClientCall(ClientCall&&) = default;
  ClientCall& operator=(ClientCall&&) = delete;
  ~ClientCall();

  // No more messages follow.
  void finish_writing();
  void cancel();
  // Suspends until the call is over.
  GrpcStatus wait_for_status(Yield& yield);
  // When over: the server has certainly not begun the call.
  bool unprocessed() const { return state_->unprocessed; }

 private:
  friend class Client;
  explicit ClientCall(Call call) : Call(std::move(call)) {}
  // A call that has failed for lack of a connection.
  explicit ClientCall(GrpcStatus failure);
};

struct ClientOptions {
  Limits limits{.message_bytes = 1u << 30, .long_message_bytes = 64u << 20};
};

// Calls methods of one server, all on one connection, which is made when it is needed.
class Client {
 public:
  Client(World& world, Address server, ClientOptions options = {});
  // Cancels nothing: the connection closes when its last call has ended.
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Metadata for all later calls that have none of their own.
  void set_credentials(Metadata credentials) { credentials_ = std::move(credentials); }

  // Suspends until the connection is open. Without one the call is over, with UNAVAILABLE.
  ClientCall begin(Yield& yield, const std::string& method, const CallOptions& options = {});
  Reply call(Yield& yield, const std::string& method, Bytes request,
             const CallOptions& options = {});
  // See Session::waits_for_room().
  bool waits_for_room() const;

 private:
  // An attempt to connect, for all calls that need it.
  struct Attempt {
    std::shared_ptr<Connection> connection;
    std::string problem;
    fiber::Event ended;
  };

  // nullptr with the reason in `problem`.
  std::shared_ptr<Connection> connect(Yield& yield, Instant deadline, std::string& problem);

  World& world_;
  Address server_;
  ClientOptions options_;
  Metadata credentials_;
  std::shared_ptr<Connection> connection_;
  std::shared_ptr<Attempt> attempt_;
  TaskId connecting_;
};

}  // namespace plumbline::http2
