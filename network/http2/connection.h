#pragma once

#include <map>
#include <memory>
#include <optional>

#include "network/http2/call.h"
#include "nodes/world/client_wait.h"
#include "nodes/world/clients.h"
#include "nodes/world/world.h"

namespace plumbline {
class LendableStream;
}

namespace plumbline::http2 {

class SessionLoan;

// Marks both ends of a connection within one node.
class LocalStream : public Stream {};

// A session on a stream, in two tasks that read and write. They rest while they have nothing to
// do, and end with the connection. They also rest while a connection thread has the session and the
// stream of a server (session_loan.h).
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  using OnCall = UniqueFunction<void(Call)>;

  // `on_call`, at a server, starts a fiber for a new call. `place` is that of a server's client.
  static std::shared_ptr<Connection> open(World& world, Session::Side side, const Limits& limits,
                                          std::unique_ptr<Stream> stream, Bytes received = {},
                                          OnCall on_call = {},
                                          std::unique_ptr<ClientPlace> place = {});

  // Call update() after each use, which carries out what the session asks for. A server's session
  // may be on another thread, so its calls use the functions below instead.
  Session& session();
  void update();

  // As the functions of Session; call update() after them. A call is over at once after the last
  // three, wherever the session is.
  const Limits& limits() const { return session_.limits(); }
  void taken(CallId id, std::size_t message_bytes);
  void release_taken(CallId id);
  void send(Call::State& call, Bytes message);
  void send_piece(Call::State& call, Piece piece);
  bool is_full(const Call::State& call) const { return unread(call) > limits().unread_bytes; }
  std::size_t unread(const Call::State& call) const;
  std::size_t unread() const;
  std::uint64_t sent() const;
  void refuse_further_calls();
  void finish(CallId id, GrpcStatus status);
  void abort(CallId id, GrpcStatus status);
  void end_stalled(CallId id, Stall stall);

  MemoryBudget& memory() { return *memory_of(world_); }
  Workers& workers() { return world_.workers; }
  bool is_server() const { return static_cast<bool>(on_call_); }
  const Stream& stream() const { return *stream_; }
  ClientPlace* place() { return place_.get(); }  // may be null
  // For as long as a call holds a stack and waits for its client. Nothing if this is no client.
  std::optional<ClientWait> wait_for_client(Yield& yield, CallId id, Stall stall);

  // At a client. REQUIRES: session().accepts_calls().
  Call begin(const std::string& method, const std::string& authority, const Metadata& metadata,
             Instant deadline);
  // Ends the calls that wait for a message of the peer, and lets the others go on.
  void shut_down();
  // The call is over for its user.
  void end(CallId id);
  // Suspends until no more than `bytes` are unread by the peer. False when that takes longer than
  // until `deadline`.
  bool wait_until_read(Yield& yield, std::size_t bytes, Instant deadline);

 private:
  friend class SessionLoan;

  Connection(World& world, Session::Side side, const Limits& limits, std::unique_ptr<Stream> stream,
             OnCall on_call, std::unique_ptr<ClientPlace> place);

  void use_memory();
  SessionMemory memory_on_loop();
  std::shared_ptr<void> wait_for_stalled(Stall stall, UniqueFunction<void()> end);
  void report(Stall stall);
  template <class Command>
  void run(Command command);
  void lend_if_busy();
  void take_back();
  void count_sent(CallId id, std::size_t bytes);
  void note_if_idle();
  void read_stream(Yield& yield);
  bool write(Yield& yield, BytesView bytes);
  void write_stream(Yield& yield);
  void begin_probes();
  void probe_after(Duration pause);
  void lose();
  void close();
  void deliver(Event event);
  void arm_timer();

  World& world_;
  const std::size_t calls_max_;
  const std::unique_ptr<ClientPlace> place_;
  OnCall on_call_;
  std::unique_ptr<Stream> stream_;
  LendableStream* const lendable_;  // null if the stream stays on the loop
  SessionLoan* loan_ = nullptr;
  std::shared_ptr<CallRooms> rooms_;  // null if messages do not count
  Session session_;
  std::map<CallId, std::shared_ptr<Call::State>> calls_;
  fiber::Event output_;  // there may be something to write
  fiber::Event read_;    // the peer may have read something
  fiber::Event input_;   // the session wants input
  TimerId timer_;
  Instant timer_at_ = Instant::never();
  bool closing_ = false;
};

}  // namespace plumbline::http2
