#include <linux/netlink.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <map>
#include <optional>
#include <utility>

#include "sim/linux/debug/option_names.h"
#include "sim/linux/sockets/socket_call.h"
#include "sim/linux/supervisor/filter.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor {
namespace {

using Name = std::pair<int, int>;  // with its level

// Without a range, an option is a flag.
struct Option {
  int initial = 0;
  int min = 0;
  int max = 0;
};

constexpr int kBufferMax = 212'992;  // net.core.rmem_max and wmem_max, and the default for UDP

// Most only tune the speed. They read back, and have no other effect.
const std::map<Name, Option> kOptions = {{{SOL_SOCKET, SO_REUSEADDR}, {}},
                                         {{SOL_SOCKET, SO_REUSEPORT}, {}},
                                         {{SOL_SOCKET, SO_KEEPALIVE}, {}},
                                         {{SOL_SOCKET, SO_BROADCAST}, {}},
                                         {{SOL_SOCKET, SO_OOBINLINE}, {}},
                                         {{SOL_SOCKET, SO_PRIORITY}, {0, 0, INT_MAX}},
                                         {{SOL_SOCKET, SO_SNDBUF}, {87'040, 4608, INT_MAX}},
                                         {{SOL_SOCKET, SO_RCVBUF}, {131'072, 2304, INT_MAX}},
                                         {{SOL_TCP, TCP_NODELAY}, {}},
                                         {{SOL_TCP, TCP_CORK}, {}},
                                         {{SOL_TCP, TCP_QUICKACK}, {1}},
                                         {{SOL_TCP, TCP_KEEPIDLE}, {7200, 1, 32'767}},
                                         {{SOL_TCP, TCP_KEEPINTVL}, {75, 1, 32'767}},
                                         {{SOL_TCP, TCP_KEEPCNT}, {9, 1, 127}},
                                         {{SOL_TCP, TCP_USER_TIMEOUT}, {0, 0, INT_MAX}},
                                         {{SOL_TCP, TCP_MAXSEG}, {1448, 0, 32'767}},
                                         {{SOL_TCP, TCP_DEFER_ACCEPT}, {0, 0, INT_MAX}},
                                         {{SOL_TCP, TCP_FASTOPEN}, {0, 0, INT_MAX}},
                                         {{SOL_TCP, TCP_FASTOPEN_CONNECT}, {}},
                                         {{SOL_TCP, TCP_NOTSENT_LOWAT}, {0, INT_MIN, INT_MAX}},
                                         {{SOL_IP, IP_TOS}, {0, INT_MIN, INT_MAX}},
                                         {{SOL_IP, IP_TTL}, {64, -1, 255}},
                                         {{SOL_IP, IP_MTU_DISCOVER}, {1, 0, 5}},
                                         {{SOL_IP, IP_RECVERR}, {}},
                                         {{SOL_IP, IP_MULTICAST_ALL}, {1}},
                                         {{SOL_IP, IP_BIND_ADDRESS_NO_PORT}, {}},
                                         {{SOL_IPV6, IPV6_V6ONLY}, {}},
                                         {{SOL_IPV6, IPV6_TCLASS}, {0, -1, 255}},
                                         {{SOL_IPV6, IPV6_UNICAST_HOPS}, {64, -1, 255}},
                                         {{SOL_IPV6, IPV6_MULTICAST_HOPS}, {1, -1, 255}},
                                         {{SOL_IPV6, kIpv6MulticastAll}, {1}},
                                         {{SOL_IPV6, IPV6_RECVERR}, {}},
                                         {{SOL_NETLINK, NETLINK_EXT_ACK}, {}}};

bool set_option(const SocketCall& call, Name name) {
  IpSocket& socket = call.socket;
  if (name == Name{SOL_SOCKET, SO_LINGER}) {
    fail_unless(call.int_arg(4) >= int{sizeof(linger)}, EINVAL);
    socket.lingers = call.thread.load<linger>(call.args[3]);
    return true;
  }
  if (!kOptions.contains(name)) return false;
  fail_unless(name != Name{SOL_IPV6, IPV6_V6ONLY} || socket.local.port == 0, EINVAL);
  const auto [initial, min, max] = kOptions.at(name);
  const bool is_byte = name.first == SOL_IP && call.int_arg(4) == 1;
  fail_unless(is_byte || call.int_arg(4) >= int{sizeof(int)}, EINVAL);
  int value =
      is_byte ? call.thread.load<unsigned char>(call.args[3]) : call.thread.load<int>(call.args[3]);
  if (name == Name{SOL_SOCKET, SO_SNDBUF} || name == Name{SOL_SOCKET, SO_RCVBUF})
    value = 2 * std::clamp(value, min / 2, kBufferMax);
  fail_unless(max == 0 || (value >= min && value <= max), EINVAL);
  socket.options[name] = max == 0 ? value != 0 : value;
  call.network.send_timeouts(socket);
  return true;
}

tcp_info info_of(const IpSocket& socket) {
  constexpr std::uint8_t kStates[] = {TCP_CLOSE, TCP_LISTEN, TCP_SYN_SENT, TCP_ESTABLISHED,
                                      TCP_CLOSE};
  tcp_info info{};
  info.tcpi_state = kStates[socket.state];
  if (socket.state == IpSocket::kConnected && socket.has_finished) info.tcpi_state = TCP_FIN_WAIT2;
  if (socket.state == IpSocket::kConnected && socket.peer_has_finished)
    info.tcpi_state = TCP_CLOSE_WAIT;
  info.tcpi_snd_mss = info.tcpi_rcv_mss = socket.option(SOL_TCP, TCP_MAXSEG);
  if (socket.state == IpSocket::kListening) {
    info.tcpi_unacked = socket.queue.size();
    info.tcpi_sacked = socket.backlog;
  }
  return info;
}

std::optional<std::string> value_of(const SocketCall& call, Name name) {
  const IpSocket& socket = call.socket;
  if (kOptions.contains(name)) return bytes_of(socket.option(name.first, name.second));
  if (name == Name{SOL_TCP, TCP_INFO}) return bytes_of(info_of(socket));
  if (name.first != SOL_SOCKET) return std::nullopt;
  switch (name.second) {
    case SO_ERROR: return bytes_of(call.take_error());
    case SO_LINGER: return bytes_of(socket.lingers);
    case SO_RCVTIMEO:
    case SO_SNDTIMEO: {
      const Socket& waits = socket_at(call.program, call.thread, call.int_arg(0));
      const Nanos time = name.second == SO_RCVTIMEO ? waits.receive_timeout : waits.send_timeout;
      return bytes_of(timeval{time / kSecond, time % kSecond / 1000});
    }
    case SO_TYPE: return bytes_of(socket.type);
    case SO_DOMAIN: return bytes_of(socket.family);
    case SO_PROTOCOL:
      return bytes_of<int>(socket.is_tcp()             ? IPPROTO_TCP
                           : socket.type == SOCK_DGRAM ? IPPROTO_UDP
                                                       : 0);
    case SO_ACCEPTCONN: return bytes_of<int>(socket.state == IpSocket::kListening);
    case SO_INCOMING_NAPI_ID: return bytes_of(0);
    case SO_PEERCRED: return bytes_of(ucred{0, ~0U, ~0U});
    default: return std::nullopt;
  }
}

bool get_option(const SocketCall& call, Name name) {
  const std::optional<std::string> value = value_of(call, name);
  if (!value) return false;
  const std::string part = value->substr(0, call.thread.load<socklen_t>(call.args[4]));
  call.thread.write(call.args[3], part);
  call.thread.store(call.args[4], static_cast<socklen_t>(part.size()));
  return true;
}

}  // namespace

int IpSocket::option(int level, int name) const {
  const auto found = options.find({level, name});
  if (found != options.end()) return found->second;
  const bool is_buffer = level == SOL_SOCKET && (name == SO_RCVBUF || name == SO_SNDBUF);
  return is_buffer && !is_tcp() ? kBufferMax : kOptions.at({level, name}).initial;
}

bool IpSocket::wants_errors_from(Ip ip) const {
  return (is_ip6(ip) ? option(SOL_IPV6, IPV6_RECVERR) : option(SOL_IP, IP_RECVERR)) != 0;
}

bool handle_ip_option(const SocketCall& call) {
  const Name name{call.int_arg(1), call.int_arg(2)};
  const bool sets = call.number == SYS_setsockopt;
  if (sets && (name == Name{SOL_SOCKET, SO_RCVTIMEO} || name == Name{SOL_SOCKET, SO_SNDTIMEO}))
    return false;
  const int wrong_level = sets ? ENOPROTOOPT : EOPNOTSUPP;
  fail_unless(name.first != SOL_TCP || call.socket.is_tcp(), wrong_level);
  fail_unless(name.first != SOL_IPV6 || call.socket.family == AF_INET6, wrong_level);
  if (sets ? set_option(call, name) : get_option(call, name)) {
    call.thread.answer(0);
  } else {
    const std::string what =
        name_of_call(call.number) + " with " + name_of_socket_option(name.first, name.second);
    fail_and_log(call.program, call.thread, ENOPROTOOPT, refused(what, "it fails"));
  }
  return true;
}

}  // namespace plumbline::supervisor
