#include <algorithm>
#include <cstring>

#include "network/http2/session_call.h"
#include "nodes/base/assert.h"

// nghttp2 limits the rate of resets by the machine's clock. Session has such a limit by its own, so
// that a simulated run repeats. The library is linked statically, and this takes the place of its
// function.
extern "C" std::uint64_t nghttp2_time_now_sec() { return 0; }

namespace plumbline::http2 {

// A request of etcd's clients has about ten.
constexpr std::size_t kUsualHeaders = 12;

// Frames that wait for a client that does not read: a few for each call, and acknowledgments.
constexpr std::size_t kFramesPerCall = 4;
constexpr std::size_t kOtherFrames = 1000;
// Headers of so many times the limit end the connection.
constexpr std::size_t kHeaderFactor = 4;

// The callbacks of nghttp2. One that fails ends the connection.
struct Frames {
  static Session& of(void* self) { return *static_cast<Session*>(self); }

  static Session::Call* call_of(void* self, CallId id) {
    const auto found = of(self).calls_.find(id);
    return found == of(self).calls_.end() ? nullptr : found->second.get();
  }

  static int begin_frame(nghttp2_session* http2, const nghttp2_frame_hd* frame, void* self) {
    const auto has = [&](int flag) { return (frame->flags & flag) != 0; };
    Session& session = of(self);
    if (session.side_ == Session::Side::kServer &&
        nghttp2_session_get_outbound_queue_size(http2) >
            kFramesPerCall * session.limits_.calls + kOtherFrames) {
      return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    switch (frame->type) {
      case NGHTTP2_HEADERS:
        if (frame->stream_id > session.last_call_.value_or(frame->stream_id)) {
          session.count_idle_frame();
        }
        break;
      case NGHTTP2_CONTINUATION: session.count_idle_frame(); return 0;
      case NGHTTP2_RST_STREAM: break;
      case NGHTTP2_DATA:
        if (frame->length == 0 && !has(NGHTTP2_FLAG_END_STREAM)) session.count_idle_frame();
        break;
      case NGHTTP2_PING:
      case NGHTTP2_SETTINGS:
        if (!has(NGHTTP2_FLAG_ACK)) session.count_idle_frame();
        break;
      default: session.count_idle_frame();
    }
    session.headers_by_ = Instant::never();
    return 0;
  }

  // Only for an open call: nghttp2 drops other headers, and does not report their end.
  static void await_headers(Session& session, Session::Call& call) {
    session.headers_by_ = session.now_ + session.limits_.header_wait;
    call.has_open_headers = true;
  }

  static int begin_headers(nghttp2_session* http2, const nghttp2_frame* frame, void* self) {
    const CallId id = frame->hd.stream_id;
    if (Session::Call* const known = call_of(self, id)) await_headers(of(self), *known);
    if (frame->headers.cat != NGHTTP2_HCAT_REQUEST) return 0;
    if (id > of(self).last_call_.value_or(id)) return 0;
    if (kMustAskForTurns) {
      const nghttp2_extpri in_turns{.urgency = NGHTTP2_EXTPRI_DEFAULT_URGENCY, .inc = 1};
      nghttp2_session_change_extpri_stream_priority(http2, id, &in_turns,
                                                    /*ignore_client_signal=*/1);
    }
    auto call = std::make_unique<Session::Call>(id, of(self).limits_.message_bytes);
    call->headers.reserve(kUsualHeaders);
    await_headers(of(self), *call);
    of(self).calls_.emplace(id, std::move(call));
    return 0;
  }

  static int header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name,
                    std::size_t name_size, const std::uint8_t* value, std::size_t value_size,
                    std::uint8_t, void* self) {
    constexpr std::size_t kOverheadBytes = 32;  // of each header, as HTTP/2 counts them
    Session::Call* const call = call_of(self, frame->hd.stream_id);
    if (call == nullptr) return 0;
    call->header_bytes += name_size + value_size + kOverheadBytes;
    if (call->header_bytes > kHeaderFactor * of(self).limits_.header_bytes) {
      of(self).end_connection(NGHTTP2_ENHANCE_YOUR_CALM, "endless headers");
    }
    if (call->header_bytes > of(self).limits_.header_bytes) return 0;
    const bool is_valid = nghttp2_check_header_name(name, name_size) != 0 &&
                          nghttp2_check_header_value(value, value_size) != 0;
    if (!is_valid) return 0;
    call->headers.emplace_back(std::string(reinterpret_cast<const char*>(name), name_size),
                               std::string(reinterpret_cast<const char*>(value), value_size));
    return 0;
  }

  static int frame_received(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    Session& session = of(self);
    const bool last = (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    Session::Call* const call = call_of(self, frame->hd.stream_id);
    if (frame->hd.type == NGHTTP2_HEADERS) {
      session.headers_by_ = Instant::never();
      if (call != nullptr) call->has_open_headers = false;
      if (call != nullptr) session.read_headers(*call, last);
    } else if (frame->hd.type == NGHTTP2_DATA) {
      if (call != nullptr && last) session.read_end(*call);
    } else if (frame->hd.type == NGHTTP2_RST_STREAM) {
      // Cancelling is the usual end of a stream, and a client may have thousands.
      if (call == nullptr || !call->headers_sent) session.count_reset();
    } else if (frame->hd.type == NGHTTP2_GOAWAY && session.side_ == Session::Side::kServer) {
      // nghttp2 would serve the client's next call only if it arrives in the same piece.
      if (!session.last_call_) session.shut_down();
    }
    return 0;
  }

  static int data(nghttp2_session* http2, std::uint8_t, CallId id, const std::uint8_t* bytes,
                  std::size_t size, void* self) {
    // All calls share the connection's window, so none may keep a part of it.
    nghttp2_session_consume_connection(http2, size);
    Session::Call* const call = call_of(self, id);
    if (call == nullptr || call->over) {
      nghttp2_session_consume_stream(http2, id, size);
    } else {
      of(self).read_data(*call, {reinterpret_cast<const char*>(bytes), size});
    }
    return 0;
  }

  static int frame_sent(nghttp2_session* http2, const nghttp2_frame* frame, void* self) {
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
    // The peer may answer with a PING, and open both windows.
    constexpr std::int64_t kCaused = 3;
    of(self).caused_frames_ += kCaused;
    Session::Call* const call = call_of(self, frame->hd.stream_id);
    if (call == nullptr) return 0;
    call->headers_sent = true;
    // The answer is complete: the client need not send the rest of its request.
    if (of(self).side_ == Session::Side::kServer && !call->peer_finished &&
        (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0) {
      nghttp2_submit_rst_stream(http2, NGHTTP2_FLAG_NONE, call->id, NGHTTP2_NO_ERROR);
    }
    return 0;
  }

  static int close(nghttp2_session*, CallId id, std::uint32_t error, void* self) {
    if (Session::Call* const call = call_of(self, id)) of(self).close(*call, error);
    return 0;
  }

  // Fills a DATA frame.
  static ssize_t fill(nghttp2_session* http2, CallId id, std::uint8_t* into, std::size_t most,
                      std::uint32_t* flags, nghttp2_data_source*, void* self) {
    Session::Call* const call = call_of(self, id);
    if (call == nullptr) return NGHTTP2_ERR_DEFERRED;
    std::size_t filled = 0;
    while (filled < most && !call->queue.empty()) {
      const BytesView rest = call->queue.front().bytes().substr(call->sent);
      const std::size_t size = std::min(rest.size(), most - filled);
      std::memcpy(into + filled, rest.data(), size);
      filled += size;
      call->sent += size;
      if (size < rest.size()) break;
      call->queue.pop_front();
      call->sent = 0;
    }
    of(self).count_sent(*call, filled);
    if (!call->queue.empty() || !call->finished) {
      return filled == 0 ? static_cast<ssize_t>(NGHTTP2_ERR_DEFERRED)
                         : static_cast<ssize_t>(filled);
    }
    *flags |= NGHTTP2_DATA_FLAG_EOF;
    if (call->status) {
      *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
      submit_trailers(http2, *call);
    }
    return static_cast<ssize_t>(filled);
  }

  static void submit_trailers(nghttp2_session* http2, const Session::Call& call) {
    const Metadata trailers = to_metadata(*call.status);
    Headers headers;
    headers.add(trailers);
    nghttp2_submit_trailer(http2, call.id, headers.data(), headers.size());
  }
};

nghttp2_session* open_http2(Session& session, Session::Side side) {
  nghttp2_session_callbacks* calls = nullptr;
  nghttp2_option* option = nullptr;
  PLUMB_ASSERT(nghttp2_session_callbacks_new(&calls) == 0 && nghttp2_option_new(&option) == 0);
  nghttp2_session_callbacks_set_on_begin_frame_callback(calls, Frames::begin_frame);
  nghttp2_session_callbacks_set_on_begin_headers_callback(calls, Frames::begin_headers);
  nghttp2_session_callbacks_set_on_header_callback(calls, Frames::header);
  nghttp2_session_callbacks_set_on_frame_recv_callback(calls, Frames::frame_received);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(calls, Frames::data);
  nghttp2_session_callbacks_set_on_frame_send_callback(calls, Frames::frame_sent);
  nghttp2_session_callbacks_set_on_stream_close_callback(calls, Frames::close);
  nghttp2_option_set_no_auto_window_update(option, 1);
  nghttp2_option_set_no_closed_streams(option, 1);
  // The library would refuse a request whose :authority is a URL, which etcdctl sends when its
  // endpoints are URLs. Session reads a request without relying on these checks.
  if (side == Session::Side::kServer) nghttp2_option_set_no_http_messaging(option, 1);
  // Session has its own limits. The library counts a frame again for each piece of it.
  nghttp2_option_set_max_continuations(option, SIZE_MAX);
  nghttp2_option_set_stream_reset_rate_limit(option, UINT64_MAX, UINT64_MAX);
#ifdef PLUMBLINE_NGHTTP2_COUNTS_GLITCHES
  // With its clock stopped, the library would never forgive data for a call that we have ended.
  nghttp2_option_set_glitch_rate_limit(option, UINT64_MAX, UINT64_MAX);
#endif
  nghttp2_session* opened = nullptr;
  const auto open =
      side == Session::Side::kServer ? nghttp2_session_server_new2 : nghttp2_session_client_new2;
  PLUMB_ASSERT(open(&opened, calls, &session, option) == 0);
  nghttp2_option_del(option);
  nghttp2_session_callbacks_del(calls);
  return opened;
}

nghttp2_data_provider queued_messages() { return {.source = {}, .read_callback = Frames::fill}; }

}  // namespace plumbline::http2
