#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "network/http2/call_rooms.h"
#include "network/http2/message_reader.h"
#include "network/http2/rate_limit.h"
#include "network/http2/status.h"
#include "nodes/world/clients.h"
#include "nodes/world/memory_budget.h"

struct nghttp2_session;

namespace plumbline::http2 {

struct Frames;  // the callbacks of nghttp2

// What one connection may use. README.md says what happens beyond each limit.
struct Limits {
  std::uint32_t calls = 10'000;  // at the same time
  std::size_t header_bytes = 16u << 10;
  std::size_t message_bytes = 2u << 20;  // received: etcd's 1.5 MiB for a request and 512 KiB
  // Received messages of more than 64 KiB that are incomplete or that nobody has taken yet.
  std::size_t long_message_bytes = 16u << 20;
  // Sent messages of one call that the peer has not read yet.
  std::size_t unread_bytes = 64u << 10;
  // From the beginning of the connection, and of each call's headers, to their end.
  Duration header_wait = seconds(10);
  // A peer that is silent for so long gets a PING, and has `ping_wait` to answer.
  Duration silence = seconds(60);
  Duration ping_wait = seconds(20);
  Rate resets{.burst = 1000, .per_second = 100};
  // PING, SETTINGS and other frames that carry nothing, beyond those that our messages cause.
  Rate idle_frames{.burst = 1000, .per_second = 100};
  // At a server: for further bytes of an incomplete message.
  Duration message_wait = seconds(60);
};

// Of each call, in each direction. They are outside the budget, so that keep-alives never wait.
inline constexpr std::size_t kCallBufferBytes = 4u << 10;

// Where a session finds room for the messages that it receives.
struct SessionMemory {
  std::shared_ptr<MemoryBudget> budget;  // null: they do not count
  MemoryUse use = MemoryUse::kRequest;
  std::function<void()> wake;         // asks for a tick() soon
  std::function<void(Stall)> report;  // a server has ended a call
  // A server holds the result while a call makes no progress. The owner may call `end` meanwhile.
  // See nodes/world/client_wait.h.
  std::function<std::shared_ptr<void>(Stall, UniqueFunction<void()> end)> note_stall = {};
  // If present, these two replace `budget` with `use` and `wake`, and `note_stall`. The owner then
  // calls Session::end_stalled() itself.
  std::shared_ptr<CallRooms> rooms = {};
  std::function<std::shared_ptr<void>(CallId, Stall)> note_stall_of_call = {};
  std::function<void(CallId, std::size_t bytes)> note_sent = {};  // by a call that is not over
};

GrpcStatus no_memory_for_request();

// Bytes that wait to be sent.
struct Piece {
  HeldBytes own;
  SharedBytes shared = {};  // instead of own.bytes

  BytesView bytes() const { return shared ? shared->bytes : own.bytes; }
};

// What the peer has done, or what has become of a call.
struct Event {
  enum class Kind : std::uint8_t {
    kBegun,     // server: `method`, `metadata` and `deadline` of a new call
    kMetadata,  // client: `metadata` of the response
    kMessage,   // `message`; see Session::taken
    kFinished,  // server: the client sends no more messages
    kWritable,  // the unread messages of a call are below the limit again
    kOver,      // the last event of a call: `status`, and at a client `metadata` of the trailers
  };
  Kind kind = Kind::kOver;
  CallId call = 0;
  std::string method;
  Metadata metadata;
  Instant deadline = Instant::never();
  Bytes message;
  GrpcStatus status;
  // Client: the server has certainly not begun the call.
  bool unprocessed = false;
  Room room = {};              // of a long `message`
  bool is_compressed = false;  // `message`, by gzip
};

// One end of a connection that carries gRPC calls over HTTP/2: a value without I/O or clock. Bytes
// of the peer go in; events, and bytes for the peer, come out. How the peer's bytes are cut into
// pieces changes no event. For calls that are over, all functions do nothing.
class Session {
 public:
  enum class Side : std::uint8_t { kServer, kClient };

  Session(Side side, const Limits& limits, Instant now);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // -- The connection.
  const Limits& limits() const { return limits_; }
  // Before the first receive(), or when can_move().
  void use_memory(SessionMemory memory);
  // No message waits to be sent or for room, so the session holds nothing of its owner's thread.
  bool can_move() const { return unread_ == 0 && asking_ == 0 && events_.empty(); }
  // False while all calls wait for room, and further bytes would take scarce memory.
  bool wants_input() const;
  // A long message waits for the budget, and later ones would wait after it.
  bool waits_for_room() const { return asking_ != 0; }
  void receive(Instant now, BytesView bytes);
  std::optional<Event> next_event();
  // Appends what can be sent now, until `out` has about `most` bytes.
  void take_output(Bytes& out, std::size_t most);
  bool has_output() const;
  // Nothing more will be sent, and what the peer sends does not matter.
  bool over() const;
  // When to call tick(). Each other call may bring this forward.
  Instant wake_at() const;
  void tick(Instant now);
  // The connection has broken: ends all calls with `status`.
  void lose(const GrpcStatus& status);
  // The peer will send nothing more. A server still answers the calls whose requests are complete.
  void receive_end();
  // No further calls begin. The session is over when the present ones are.
  void shut_down();

  // -- Calls at a client.
  // False when a further call needs another connection.
  bool accepts_calls() const;
  // The call may wait here while the server permits no more of them. `authority` is the server's
  // name.
  CallId begin(Instant now, std::string_view method, std::string_view authority,
               const Metadata& metadata, Instant deadline);
  // No more messages follow.
  void finish(CallId call);

  // -- Calls at a server.
  // Ends the call after the messages that were sent. No event follows, unless the call was over.
  void finish(CallId call, GrpcStatus status);

  // -- Calls at both.
  void send(CallId call, Bytes message);
  // Bytes of messages with their prefixes.
  void send_piece(CallId call, Piece piece);
  // Ends the call at once, whatever was sent. The event kOver has the same status.
  void abort(CallId call, GrpcStatus status);
  // At a server: ends the call of a client that has stalled, and frees its messages.
  void end_stalled(CallId call, Stall stall);
  // The caller has taken a message out of its queue: the peer may send as many bytes again.
  void taken(CallId call, std::size_t message_bytes);
  // The caller no longer needs the messages that it has taken.
  void release_taken(CallId call);
  // The peer has more unread messages than Limits::unread_bytes; kWritable follows.
  bool is_full(CallId call) const;
  // Bytes of all calls that wait here to be sent.
  std::size_t unread() const { return unread_; }
  std::size_t unread(CallId call) const;
  // Bytes of messages that have left.
  std::uint64_t sent() const { return sent_; }

 private:
  friend struct Frames;
  struct Call;

  // nullptr when the call is over.
  Call* find(CallId id) const;
  void go_away(std::uint32_t error, std::string_view reason);
  void end_connection(std::uint32_t error, std::string_view reason);
  void count_reset();
  void count_idle_frame();

  // What arrives.
  void read_headers(Call& call, bool last);
  void read_request(Call& call);
  void read_response(Call& call, bool last);
  void reject(Call& call, const char* http_status);
  void read_data(Call& call, BytesView bytes);
  void reserve_long_messages();
  void open_window(Call& call);
  void read_end(Call& call);
  void close(Call& call, std::uint32_t error);

  // What leaves.
  enum class Then : std::uint8_t { kMessages, kNothing };
  void submit_response(Call& call, const Metadata& trailers, Then then);
  void submit_status(Call& call, GrpcStatus status);
  void count_sent(Call& call, std::size_t bytes);
  void end(Call& call, GrpcStatus status, Metadata metadata = {});
  void retire(Call& call);

  // The budget of memory.
  bool serves_client() const { return side_ == Side::kServer && memory_.rooms; }
  // Counts what has arrived outside a long message. False when there is no room.
  bool count_unreserved(Call& call);
  void shrink_unreserved(Call& call);
  // For a long message. False while it has to wait.
  bool ask_for_room(Call& call);
  void check_stalls_soon();
  void check_stalls();
  void drop_unread(Call& call);

  const Side side_;
  const Limits limits_;
  nghttp2_session* session_ = nullptr;
  std::map<CallId, std::unique_ptr<Call>> calls_;
  std::deque<Event> events_;
  std::set<std::pair<Instant, CallId>> deadlines_;
  std::size_t unread_ = 0;
  // Long messages: the bytes set aside for them, and the calls that wait for such bytes.
  std::size_t reserved_ = 0;
  std::set<CallId> waiting_;
  CallId asking_ = 0;  // the one of these that is in the queue of the budget
  SessionMemory memory_;
  std::uint64_t sent_ = 0;
  std::uint64_t checked_sent_ = 0;  // at the last check_stalls()
  Instant check_at_ = Instant::never();

  Instant now_;
  Instant heard_;       // when the peer last sent something
  Instant headers_by_;  // never: no headers are incomplete
  std::optional<Instant> ping_answer_by_;
  RateLimit resets_;
  RateLimit idle_frames_;
  std::int64_t caused_frames_ = 0;   // that the peer may send because of ours
  std::optional<CallId> last_call_;  // later ones are refused
  std::optional<Instant> end_by_;    // the last frames are on their way; nothing is read any more
  bool broken_ = false;
};

}  // namespace plumbline::http2
