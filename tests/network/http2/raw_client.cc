#include "tests/network/http2/raw_client.h"

#include <algorithm>

namespace plumbline::http2::test {
namespace {

constexpr std::size_t kFrameHeaderBytes = 9;

std::uint32_t decode(BytesView bytes) {
  std::uint32_t number = 0;
  for (const char c : bytes) number = number << 8 | static_cast<unsigned char>(c);
  return number;
}

// An integer with a prefix of seven bits (RFC 7541, 5.1).
Bytes encode_length(std::size_t length) {
  constexpr std::size_t kPrefixMax = 127;
  if (length < kPrefixMax) return {static_cast<char>(length)};
  Bytes bytes(1, static_cast<char>(kPrefixMax));
  for (length -= kPrefixMax; length >= 128; length /= 128) {
    bytes += static_cast<char>(length % 128 + 128);
  }
  return bytes + static_cast<char>(length);
}

}  // namespace

std::uint32_t Frame::number(std::size_t at) const { return decode(payload.substr(at, 4)); }

Bytes encode(std::uint32_t number) {
  Bytes bytes;
  for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(number >> shift & 0xff);
  return bytes;
}

Bytes encode(const Frame& frame) {
  return encode(static_cast<std::uint32_t>(frame.payload.size())).substr(1) +
         static_cast<char>(frame.type) + static_cast<char>(frame.flags) +
         encode(static_cast<std::uint32_t>(frame.call)) + frame.payload;
}

Bytes header_block(const Metadata& headers) {
  Bytes block;
  for (const auto& [name, value] : headers) {
    block += Bytes(1, '\0') + encode_length(name.size()) + name;
    block += encode_length(value.size()) + value;
  }
  return block;
}

Metadata request_headers(const std::string& method) {
  return {{":method", "POST"},       {":scheme", "http"}, {":path", method},
          {":authority", "n1:2379"}, {"te", "trailers"},  {"content-type", "application/grpc"}};
}

RawClient::RawClient(const Limits& limits) : server(Session::Side::kServer, limits, now) {
  send(kPreface);
  send({.type = Type::kSettings});
}

void RawClient::send(const Bytes& bytes) {
  server.receive(now, bytes);
  receive();
}

void RawClient::begin(CallId call, const Metadata& headers, std::uint8_t flags) {
  send({.type = Type::kHeaders, .flags = flags, .call = call, .payload = header_block(headers)});
}

void RawClient::advance(Duration time) {
  now = now + time;
  server.tick(now);
  receive();
}

void RawClient::receive() {
  while (std::optional<Event> event = server.next_event()) events.push_back(std::move(*event));
  server.take_output(unread_, SIZE_MAX);
  while (unread_.size() >= kFrameHeaderBytes) {
    const std::size_t length = decode(unread_.substr(0, 3));
    if (unread_.size() < kFrameHeaderBytes + length) return;
    received.push_back({.type = static_cast<Type>(unread_[3]),
                        .flags = static_cast<std::uint8_t>(unread_[4]),
                        .call = static_cast<CallId>(decode(unread_.substr(5, 4))),
                        .payload = unread_.substr(kFrameHeaderBytes, length)});
    unread_.erase(0, kFrameHeaderBytes + length);
  }
}

const Frame* RawClient::last(Type type, CallId call) const {
  const auto found = std::find_if(received.rbegin(), received.rend(), [&](const Frame& frame) {
    return frame.type == type && frame.call == call;
  });
  return found == received.rend() ? nullptr : &*found;
}

}  // namespace plumbline::http2::test
