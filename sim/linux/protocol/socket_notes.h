#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/linux/protocol/host_layout.h"
#include "sim/linux/protocol/note_encoding.h"

// The notes of Note::Topic::kSockets, and the addresses in them.
namespace plumbline::supervisor {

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

inline Ip ip_of_node(std::int64_t node, const std::vector<HostLayout>& servers) {
  return node <= std::ssize(servers) ? servers[static_cast<std::size_t>(node - 1)].address
                                     : kClientsIp;
}
inline std::string dotted(Ip ip) {
  return std::to_string(ip >> 24) + "." + std::to_string(ip >> 16 & 255) + "." +
         std::to_string(ip >> 8 & 255) + "." + std::to_string(ip & 255);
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

// Of a container. The simulator answers its datagrams.
inline constexpr Endpoint kNameServer = {0x7f00000b, 53};

// Linux's range for sockets that ask for any port.
inline std::uint16_t ephemeral_port(std::uint64_t count) {
  return static_cast<std::uint16_t>(32'768 + count % 28'232);
}

// Each side passes on this many bytes of a connection before it needs a note Taken.
inline constexpr std::size_t kSocketBuffer = 1 << 20;

// A `socket` is odd if the simulator has accepted it, and otherwise even. A `node` is the one at
// the address `to`, or 0 if there is none.
namespace socket_note {

// Repeated whenever `is_full` may have changed.
struct Listen {
  std::uint64_t socket;
  Endpoint local;
  bool is_full;
};
struct Connect {
  std::uint64_t socket;
  Endpoint from, to;
  std::int64_t node;
};
struct Timeouts {
  std::uint64_t socket;
  int keepalive_idle_s;  // 0 without keepalive
  int keepalive_interval_s;
  int keepalive_probes;
  int user_timeout_ms;  // 0 for the default
};
// Ends a listener, or resets a connection.
struct Abort {
  std::uint64_t socket;
};

struct Connected {
  std::uint64_t socket;
};
struct Accepted {
  std::uint64_t socket;
  Endpoint from, to;
};
// The peer's machine has received this many bytes in all. The end of the stream counts as one.
struct Acknowledged {
  std::uint64_t socket;
  std::uint64_t total;
};
struct Failed {
  std::uint64_t socket;
  int error;
};

struct Payload {
  std::uint64_t socket;
  std::string bytes;
};
// These bytes have left the buffer of the note's sender.
struct Taken {
  std::uint64_t socket;
  std::size_t size;
};
// Follows the last Payload.
struct Finish {
  std::uint64_t socket;
};
struct Datagram {
  Endpoint from, to;
  std::string bytes = {};
  bool is_refusal = false;  // it answers a datagram that found no socket
  std::int64_t node = 0;
};

using ToSimulator = Vocabulary<Note::Topic::kSockets, Listen, Connect, Timeouts, Abort, Payload,
                               Taken, Finish, Datagram>;
using ToSupervisor = Vocabulary<Note::Topic::kSockets, Connected, Accepted, Acknowledged, Failed,
                                Payload, Taken, Finish, Datagram>;

}  // namespace socket_note
}  // namespace plumbline::supervisor
