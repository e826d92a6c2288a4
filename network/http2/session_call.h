#pragma once

#include <nghttp2/nghttp2.h>

#include <list>
#include <optional>
#include <vector>

#include "network/http2/session.h"
#include "nodes/base/inline_vector.h"

// Shared by session.cc, which decides, and frames.cc, which nghttp2 calls.
namespace plumbline::http2 {

inline constexpr std::size_t kWindowBytes = NGHTTP2_INITIAL_WINDOW_SIZE;
// A longer message does not fit into the window of its call.
inline constexpr std::size_t kShortBytes = kWindowBytes - kPrefixBytes;

// From version 1.65 on, nghttp2 sends all data of the oldest call first, so a snapshot or a busy
// watch would hold up the other answers of its connection. A server must ask it for turns.
inline constexpr bool kMustAskForTurns = NGHTTP2_VERSION_NUM >= 0x014100;

struct Session::Call {
  Call(CallId call, std::size_t message_max) : id(call), reader(message_max) {}

  const CallId id;
  bool begun = false;  // the caller knows it
  bool over = false;
  Instant deadline = Instant::never();

  Metadata headers;  // as they arrive
  std::size_t header_bytes = 0;
  bool has_open_headers = false;
  MessageReader reader;
  std::size_t window = NGHTTP2_INITIAL_WINDOW_SIZE;  // bytes that the peer may send
  std::size_t untaken = 0;                           // received bytes, without the long message
  std::size_t reserved = 0;                          // for one long message, until it is taken
  bool arriving = false;                             // the long message is incomplete
  bool peer_finished = false;                        // the peer sends no more

  Metadata response;                 // server: to be sent before the first message
  std::list<Piece> queue;            // to be sent: each message, after its prefix
  std::size_t sent = 0;              // bytes of the first in the queue
  std::size_t unread = 0;            // bytes in the queue
  std::optional<GrpcStatus> status;  // server: to be sent after the last message
  bool responded = false;            // the headers are on their way
  bool headers_sent = false;
  bool refused = false;   // client: the server has not begun it
  bool finished = false;  // nothing will be added to the queue

  std::size_t in_use = 0;        // the short message that was taken last
  bool has_unreserved = false;   // room for `untaken` and `in_use`
  bool is_in_rooms = false;      // SessionMemory::rooms knows it
  Duration unfinished_for = {};  // since bytes of a message arrived
  // From SessionMemory::note_stall, until further bytes arrive or leave.
  std::shared_ptr<void> sending_stall;
  std::shared_ptr<void> reading_stall;
};

// Headers to be sent. What is added must outlive them.
class Headers {
 public:
  void add(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
      return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    list_.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
  }
  void add(const Metadata& metadata) {
    for (const auto& [name, value] : metadata) add(name, value);
  }
  const nghttp2_nv* data() const { return list_.data(); }
  std::size_t size() const { return list_.size(); }

 private:
  InlineVector<nghttp2_nv, 8> list_;
};

// The library's state for `session`, which it will call.
nghttp2_session* open_http2(Session& session, Session::Side side);
// Takes the messages of a call out of its queue.
nghttp2_data_provider queued_messages();

}  // namespace plumbline::http2
