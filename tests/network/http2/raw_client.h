#pragma once

#include <string>
#include <vector>

#include "network/http2/session.h"

namespace plumbline::http2::test {

// The types, flags and errors of HTTP/2 (RFC 9113) that the tests use.
enum class Type : std::uint8_t {
  kData = 0,
  kHeaders = 1,
  kPriority = 2,
  kReset = 3,
  kSettings = 4,
  kPing = 6,
  kGoAway = 7,
  kWindowUpdate = 8,
  kContinuation = 9,
};
inline constexpr std::uint8_t kEndStream = 1;  // of DATA and HEADERS
inline constexpr std::uint8_t kAck = 1;        // of PING and SETTINGS
inline constexpr std::uint8_t kEndHeaders = 4;
inline constexpr std::uint32_t kProtocolError = 1;
inline constexpr std::uint32_t kRefusedStream = 7;
inline constexpr std::uint32_t kCancel = 8;
inline constexpr std::uint32_t kEnhanceYourCalm = 11;

// What a client sends before its first frame.
inline const Bytes kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

struct Frame {
  Type type = Type::kData;
  std::uint8_t flags = 0;
  CallId call = 0;
  Bytes payload;

  std::uint32_t number(std::size_t at = 0) const;  // four bytes of the payload, big-endian
};

Bytes encode(const Frame& frame);
Bytes encode(std::uint32_t number);
// A header block without compression.
Bytes header_block(const Metadata& headers);
Metadata request_headers(const std::string& method);

// A server, and a client that sends whatever frames a test makes.
class RawClient {
 public:
  explicit RawClient(const Limits& limits = {});

  void send(const Frame& frame) { send(encode(frame)); }
  void send(const Bytes& bytes);
  void begin(CallId call, const Metadata& headers = request_headers("/Method"),
             std::uint8_t flags = kEndHeaders);
  void acknowledge_settings() { send({.type = Type::kSettings, .flags = kAck}); }
  void advance(Duration time);

  // What the server has sent: all frames, and the last of one type. nullptr when there is none.
  std::vector<Frame> received;
  const Frame* last(Type type, CallId call = 0) const;

  Instant now{1'000'000'000};
  Session server;
  std::vector<Event> events;

 private:
  void receive();

  Bytes unread_;
};

}  // namespace plumbline::http2::test
