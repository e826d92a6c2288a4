// What Session makes of the peer's frames.

#include <algorithm>
#include <array>

#include "network/http2/session_call.h"
#include "nodes/base/assert.h"
#include "nodes/base/percent.h"
#include "nodes/base/why.h"

namespace plumbline::http2 {
namespace {

// What gRPC makes of a response that is not by a gRPC server.
GrpcStatus status_of_http(std::string_view http) {
  constexpr std::array<std::pair<std::string_view, GrpcCode>, 8> kCodes = {{
      {"400", GrpcCode::kInternal},
      {"401", GrpcCode::kUnauthenticated},
      {"403", GrpcCode::kPermissionDenied},
      {"404", GrpcCode::kUnimplemented},
      {"429", GrpcCode::kUnavailable},
      {"502", GrpcCode::kUnavailable},
      {"503", GrpcCode::kUnavailable},
      {"504", GrpcCode::kUnavailable},
  }};
  const auto* const known =
      std::find_if(kCodes.begin(), kCodes.end(), [&](auto& one) { return one.first == http; });
  return {known == kCodes.end() ? GrpcCode::kUnknown : known->second,
          "the response has HTTP status " + std::string(http) + " and no gRPC status"};
}

GrpcStatus status_of_reset(std::uint32_t error) {
  const std::string message =
      because(why::kCutOff, std::string("the server has reset the call: ")) +
      nghttp2_http2_strerror(error);
  switch (error) {
    case NGHTTP2_REFUSED_STREAM: return {GrpcCode::kUnavailable, message};
    case NGHTTP2_CANCEL: return {GrpcCode::kCancelled, message};
    case NGHTTP2_ENHANCE_YOUR_CALM: return {GrpcCode::kResourceExhausted, message};
    case NGHTTP2_INADEQUATE_SECURITY: return {GrpcCode::kPermissionDenied, message};
    default: return {GrpcCode::kInternal, message};
  }
}

const std::string& value_of(const Metadata& headers, std::string_view name) {
  static const std::string kAbsent;
  const std::string* const value = find(headers, name);
  return value == nullptr ? kAbsent : *value;
}

// Headers that Session understands or sets itself.
bool is_reserved(std::string_view name) {
  constexpr std::array<std::string_view, 6> kNames = {
      "te", "content-type", "grpc-timeout", "grpc-encoding", "grpc-status", "grpc-message"};
  return name.starts_with(':') || std::find(kNames.begin(), kNames.end(), name) != kNames.end();
}

// The rest is metadata.
Metadata take_metadata(Metadata& headers) {
  std::erase_if(headers, [](const auto& header) { return is_reserved(header.first); });
  return std::exchange(headers, {});
}

bool is_grpc(std::string_view content_type) { return content_type.starts_with("application/grpc"); }

}  // namespace

void Session::read_headers(Call& call, bool last) {
  if (call.header_bytes > limits_.header_bytes) {
    abort(call.id, {GrpcCode::kResourceExhausted,
                    "the headers have " + std::to_string(call.header_bytes) +
                        " bytes; the limit is " + std::to_string(limits_.header_bytes)});
  } else if (side_ == Side::kClient) {
    read_response(call, last);
  } else if (!call.begun && !call.over) {
    read_request(call);
  }
  call.headers.clear();
  call.header_bytes = 0;
  if (last) read_end(call);
}

void Session::read_request(Call& call) {
  if (value_of(call.headers, ":method") != "POST") return reject(call, "405");
  if (!is_grpc(value_of(call.headers, "content-type"))) return reject(call, "415");
  const std::string& encoding = value_of(call.headers, "grpc-encoding");
  if (encoding == "gzip") {
    call.reader.allow_compression();
  } else if (!encoding.empty() && encoding != "identity") {
    call.response = {{"grpc-accept-encoding", "identity,gzip"}};
    return abort(call.id, {GrpcCode::kUnimplemented, "messages are compressed by " + encoding +
                                                         "; this server accepts only gzip"});
  }
  if (const std::string* const timeout = http2::find(call.headers, "grpc-timeout")) {
    const std::optional<Duration> time = decode_timeout(*timeout);
    if (!time) {
      return abort(call.id, {GrpcCode::kInvalidArgument, "malformed grpc-timeout: " + *timeout});
    }
    call.deadline = now_ + std::min(*time, Instant::never() - now_);
    deadlines_.emplace(call.deadline, call.id);
  }
  call.begun = true;
  events_.push_back({.kind = Event::Kind::kBegun,
                     .call = call.id,
                     .method = value_of(call.headers, ":path"),
                     .metadata = take_metadata(call.headers),
                     .deadline = call.deadline});
}

// This is no gRPC client, which would read a status in the trailers.
void Session::reject(Call& call, const char* http_status) {
  retire(call);
  Headers headers;
  headers.add(":status", http_status);
  nghttp2_submit_response(session_, call.id, headers.data(), headers.size(), nullptr);
}

void Session::read_response(Call& call, bool last) {
  const std::string& http = value_of(call.headers, ":status");
  if (http.starts_with('1')) return;  // informational; the response follows
  const std::string* const code = http2::find(call.headers, "grpc-status");
  const std::string& type = value_of(call.headers, "content-type");
  if (last && code != nullptr) {
    GrpcStatus status{decode_code(*code),
                      decode_percent_leniently(value_of(call.headers, "grpc-message"))};
    end(call, std::move(status), take_metadata(call.headers));
  } else if (last || http != "200") {
    abort(call.id, status_of_http(http));
  } else if (!is_grpc(type)) {
    abort(call.id, {GrpcCode::kUnknown, "the response is no gRPC, but of the type " + type});
  } else if (!call.over) {
    events_.push_back(
        {.kind = Event::Kind::kMetadata, .call = call.id, .metadata = take_metadata(call.headers)});
  }
}

void Session::read_data(Call& call, BytesView bytes) {
  call.window -= bytes.size();
  call.unfinished_for = {};
  call.sending_stall = nullptr;
  const std::size_t earlier_events = events_.size();
  while (!bytes.empty()) {
    const std::size_t before = bytes.size();
    std::optional<Bytes> message = call.reader.next(bytes);
    if (!call.arriving) call.untaken += before - bytes.size();
    if (!message) break;
    const bool has_room = std::exchange(call.arriving, false) && memory_.rooms;
    events_.push_back({.kind = Event::Kind::kMessage,
                       .call = call.id,
                       .message = std::move(*message),
                       .room = has_room ? memory_.rooms->take(call.id) : nullptr,
                       .is_compressed = call.reader.is_compressed()});
  }
  if (!call.reader.problem().ok()) return abort(call.id, call.reader.problem());
  open_window(call);
  if (!count_unreserved(call)) {
    events_.resize(earlier_events);  // a refused request must not take effect
    return abort(call.id, no_memory_for_request());
  }
  if (!call.reader.between_messages()) check_stalls_soon();
}

void Session::taken(CallId id, std::size_t message_bytes) {
  Call* const call = find(id);
  if (call == nullptr) return;
  if (message_bytes > kShortBytes) {
    reserved_ -= std::exchange(call->reserved, 0);
    reserve_long_messages();
  } else {
    call->untaken -= kPrefixBytes + message_bytes;
    call->in_use = message_bytes;
  }
  open_window(*call);
}

void Session::open_window(Call& call) {
  // A client that only announces a message gets no room.
  const bool has_begun =
      !serves_client() || call.reader.length() >= call.reader.missing() + kCallBufferBytes;
  if (call.reader.length() > kShortBytes && call.reserved == 0 && has_begun) {
    waiting_.insert(call.id);
    reserve_long_messages();
  }
  const std::size_t missing = call.reader.missing();
  const std::size_t open =
      kWindowBytes - std::min(call.untaken, kWindowBytes) + (call.arriving ? missing : 0);
  const bool useful = open >= call.window + kWindowBytes / 2 || missing > call.window;
  if (open <= call.window || !useful || call.peer_finished) return;
  nghttp2_submit_window_update(session_, NGHTTP2_FLAG_NONE, call.id,
                               static_cast<std::int32_t>(open - call.window));
  call.window = open;
}

// Older calls come first. A message of more than the limit arrives alone.
void Session::reserve_long_messages() {
  while (!waiting_.empty()) {
    Call& call = *calls_.at(asking_ != 0 ? asking_ : *waiting_.begin());
    const std::size_t size = call.reader.length();
    if (reserved_ != 0 && reserved_ + size > limits_.long_message_bytes) return;
    if (!ask_for_room(call)) return;
    waiting_.erase(call.id);
    reserved_ += size;
    call.reserved = size;
    call.arriving = true;
    call.untaken -= kPrefixBytes + size - call.reader.missing();
    shrink_unreserved(call);
    call.reader.reserve();
    open_window(call);
  }
}

void Session::read_end(Call& call) {
  call.peer_finished = true;
  if (side_ == Side::kClient) {
    end(call, {GrpcCode::kInternal, "the response has ended without a status"});
    // The server does not want the rest of the request.
    if (!call.finished) {
      nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, call.id, NGHTTP2_NO_ERROR);
    }
  } else if (!call.over && !call.reader.between_messages()) {
    abort(call.id, {GrpcCode::kInternal, "the request has ended within a message"});
  } else if (!call.over) {
    events_.push_back({.kind = Event::Kind::kFinished, .call = call.id});
  }
}

void Session::close(Call& call, std::uint32_t error) {
  call.refused = error == NGHTTP2_REFUSED_STREAM;
  end(call, side_ == Side::kClient
                ? status_of_reset(error)
                : GrpcStatus{GrpcCode::kCancelled, "the client has cancelled the call"});
  unread_ -= call.unread;
  if (call.has_open_headers) headers_by_ = Instant::never();
  calls_.erase(call.id);
  PLUMB_ASSERT(!calls_.empty() || unread_ + reserved_ == 0, "an idle connection holds no bytes");
}

}  // namespace plumbline::http2
