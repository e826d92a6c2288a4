#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "sim/supervisor/host_protocol.h"

// The notes of Note::Topic::kSockets, and the addresses in them.
namespace plumbline::programs::supervisor {

// An IPv4 address. IPv6 has only the loopback, so unused numbers stand for its addresses.
using Ip = std::uint32_t;
inline constexpr Ip kAnyIp4 = 0;
inline constexpr Ip kLoopback6 = 1;
inline constexpr Ip kAnyIp6 = 2;
inline constexpr Ip kAnyIp = 3;      // "::" without IPV6_V6ONLY
inline constexpr Ip kForeignIp = 4;  // any other
inline constexpr Ip kLoopback4 = 0x7f000001;
inline constexpr Ip kSubnet = 0xc0000200;  // 192.0.2.0/24
inline constexpr Ip kClientsIp = kSubnet + 254;

inline Ip ip_of_node(std::int64_t node, std::int64_t servers) {
  return node <= servers ? kSubnet + static_cast<Ip>(node) : kClientsIp;
}
inline bool is_wildcard(Ip ip) { return ip == kAnyIp4 || ip == kAnyIp6 || ip == kAnyIp; }
inline bool is_ip6(Ip ip) { return ip > kAnyIp4 && ip <= kAnyIp; }
inline bool is_loopback(Ip ip) { return ip == kLoopback6 || ip >> 24 == 127; }

struct Endpoint {
  static Endpoint unpack(std::int64_t bits) {
    return {static_cast<Ip>(bits >> 16), static_cast<std::uint16_t>(bits)};
  }
  std::int64_t pack() const { return std::int64_t{ip} << 16 | port; }
  // Whether a socket that is bound here receives what is sent to `other`.
  bool covers(Endpoint other) const {
    return port == other.port &&
           (ip == other.ip || ip == kAnyIp || ip == (is_ip6(other.ip) ? kAnyIp6 : kAnyIp4));
  }
  bool operator==(const Endpoint&) const = default;

  Ip ip = kAnyIp4;
  std::uint16_t port = 0;
};

// Linux's range for sockets that ask for any port.
inline std::uint16_t ephemeral_port(std::uint64_t count) {
  return static_cast<std::uint16_t>(32'768 + count % 28'232);
}

// Each side passes on this many bytes of a connection before it needs kTaken.
inline constexpr std::size_t kSocketBuffer = 1 << 20;

// Note::id is a socket: odd if the simulator has accepted it, otherwise even.
enum class SocketVerb : std::uint8_t {
  // To the simulator.
  kListen,     // at endpoint a; b is 1 while its queue is full
  kConnect,    // from endpoint a to b; text is the number of the node there, or 0
  kKeepalive,  // probe after a seconds, or never if 0, and then every b seconds
  kPatience,   // give up after a probes, or after b milliseconds unless 0
  kAbort,      // ends a listener, or resets a connection
  // To the supervisor.
  kConnected,
  kAccepted,  // from endpoint a to b
  kFailed,    // with errno a
  // To both.
  kBytes,
  kTaken,     // a bytes have left the buffer
  kFinish,    // after the last byte
  kDatagram,  // with bytes, and otherwise like kConnect
  kNoPort,    // the answer to a datagram that found no socket
};

inline Note socket_note(SocketVerb verb, std::uint64_t id, std::int64_t a = 0, std::int64_t b = 0,
                        std::string bytes = {}) {
  return {Note::Topic::kSockets, static_cast<std::uint8_t>(verb), id, a, b, {}, std::move(bytes)};
}

}  // namespace plumbline::programs::supervisor
