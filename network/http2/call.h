#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "network/http2/session.h"
#include "nodes/fiber/sync.h"
#include "nodes/world/cancellation.h"
#include "nodes/world/room.h"

namespace plumbline::http2 {

class Connection;
class ServerCall;

// One call, at either end. Copies are the same call.
//
// A call is over when its status was received, when the client has cancelled it or its deadline has
// passed, and when the connection has broken.
class Call {
 public:
  const std::string& method() const { return state_->method; }  // "/package.Service/Method"
  // Instant::never() when the client has set no time limit.
  Instant deadline() const { return state_->deadline; }
  // Of the request. At a client: of the response, as far as it has arrived.
  const Metadata& metadata() const { return state_->metadata; }

  // Suspends until the peer's next message. Nothing when the peer has sent its last one, or when
  // the call is over.
  std::optional<Bytes> read(Yield& yield);
  // Of the last message, until the next read(). Null for a short one.
  const Room& room_of_message() const { return state_->room; }
  // Suspends while the peer has not read Limits::unread_bytes of earlier messages. False when the
  // call is over.
  bool write(Yield& yield, Bytes message);
  // As write(), for a message that is not in memory at once. The first part begins with
  // message_prefix() of the whole length. No other message may come between the parts.
  // It never waits for room, so the caller may hold some.
  bool write_part(Yield& yield, SharedBytes part);
  // Suspends until the call is writable and the node has room for an answer of `bytes`, which the
  // caller then builds. Null when the call is over. REQUIRES: the caller holds no such room.
  Room wait_for_room(Yield& yield, std::size_t bytes);
  // Sets `room` to the size of the message, and holds it until that is sent.
  bool write(Yield& yield, Bytes message, Room room);
  // Sends one message that consists of these parts, without copying them.
  bool write_shared(Yield& yield, std::vector<SharedBytes> parts);
  // Suspends for as long as the next write() would.
  void wait_until_writable(Yield& yield);

  bool over() const { return state_->over; }
  // At a server: cancelled when the call is over.
  const Cancellation& cancellation() const { return state_->cancellation; }
  // Suspends until the call is over.
  void wait_until_over(Yield& yield) { state_->ended.wait(yield); }

  // These rest instead of suspending (Yield::rest). The last two return whether they have.
  std::optional<Bytes> read_or_rest(Yield& yield);
  bool rest_until_writable(Yield& yield);
  bool rest_until_over(Yield& yield);

 protected:
  friend class Client;
  friend class Connection;

  struct Received : HeldBytes {
    bool is_compressed = false;
  };
  struct State {
    CallId id = 0;
    std::string method;
    Instant deadline = Instant::never();
    Metadata metadata;
    fiber::Channel<Received> messages;  // closed after the last
    bool holds_taken = false;           // the session counts the message that was read last
    std::size_t unread = 0;             // of its messages, while the session is on another thread
    bool is_awaited = false;            // a task waits for a message
    fiber::Event writable;
    bool over = false;
    fiber::Event ended;
    GrpcStatus status;         // when over
    bool unprocessed = false;  // client: the server has certainly not begun the call
    Room room;                 // of the message that was read last
    std::vector<fiber::Waker> waiting_for_room;
    UniqueFunction<GrpcStatus(Yield&, ServerCall&)> step;  // until its server takes it
    enum class Pause : std::uint8_t { kNone, kAsked, kWithoutTask };
    Pause pause = Pause::kNone;
    Cancellation cancellation;
    const std::function<void(const Metadata&)>* on_message = nullptr;  // of its server
  };

  Call(std::shared_ptr<Connection> connection, std::shared_ptr<State> state)
      : connection_(std::move(connection)), state_(std::move(state)) {}

  std::shared_ptr<Connection> connection_;
  std::shared_ptr<State> state_;

 private:
  GrpcStatus decompress(Yield& yield, Bytes& message);
  bool needs_room(std::size_t bytes) const;
  // Suspends until a message that is built already may be queued. `room` may be null.
  Room room_to_write(Yield& yield, std::size_t bytes, Room room);
};

}  // namespace plumbline::http2
