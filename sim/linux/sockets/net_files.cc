// The files of /proc/net. They show no traffic, no timers and no lengths of queues.

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <cstring>

#include "sim/linux/sockets/socket_call.h"

namespace plumbline::supervisor {
namespace {

// The kernel prints each word of the address as it lies in memory.
std::string hex_endpoint(int family, Endpoint endpoint) {
  if (family == AF_INET) return fmt::format("{:08X}:{:04X}", htonl(endpoint.ip), endpoint.port);
  if (endpoint.ip == kAnyIp4) endpoint.ip = kAnyIp6;
  sockaddr_in6 six{};
  std::memcpy(&six, address_bytes(family, endpoint).data(), sizeof six);
  std::string text;
  for (const std::uint32_t word : six.sin6_addr.s6_addr32) text += fmt::format("{:08X}", word);
  return fmt::format("{}:{:04X}", text, endpoint.port);
}

int listed_state(const IpSocket& socket) {
  if (!socket.is_tcp()) return socket.peer.port != 0 ? TCP_ESTABLISHED : TCP_CLOSE;
  if (socket.state == IpSocket::kListening) return TCP_LISTEN;
  if (socket.state == IpSocket::kConnecting) return TCP_SYN_SENT;
  if (socket.has_finished) return socket.peer_has_finished ? TCP_LAST_ACK : TCP_FIN_WAIT2;
  return socket.peer_has_finished ? TCP_CLOSE_WAIT : TCP_ESTABLISHED;
}

std::string list_sockets(Network& network, int family, int type) {
  network.poll();
  std::string text =
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout "
      "inode\n";
  for (int line = 0; const auto& [id, socket] : network.active()) {
    if (socket->family != family || socket->type != type || socket->local.port == 0 ||
        (socket->is_tcp() && socket->state == IpSocket::kFresh))
      continue;
    text += fmt::format(
        "{:4}: {} {} {:02X} 00000000:00000000 00:00000000 00000000     0        0 {} 1 "
        "0000000000000000 100 0 0 10 0\n",
        line++, hex_endpoint(family, socket->local), hex_endpoint(family, socket->peer),
        listed_state(*socket), id);
  }
  return text;
}

}  // namespace

std::optional<std::string> text_of_net_file(Network& network, const std::string& name) {
  for (const auto& [file, type] : {std::pair<std::string, int>("/net/tcp", SOCK_STREAM),
                                   {"/net/udp", SOCK_DGRAM},
                                   {"/net/raw", SOCK_RAW}}) {
    if (name == file || name == file + "6")
      return list_sockets(network, name == file ? AF_INET : AF_INET6, type);
  }
  if (name == "/net/route") {
    return fmt::format(
        "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n"
        "eth0\t{:08X}\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\n",
        htonl(network.ip() >> 8 << 8));
  }
  if (name != "/net/dev") return std::nullopt;
  return fmt::format(
      "Inter-|   Receive                                                |  Transmit\n"
      " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs "
      "drop fifo colls carrier compressed\n    lo:{0}{0}\n  eth0:{0}{0}\n",
      "       0       0    0    0    0     0          0         0");
}

}  // namespace plumbline::supervisor
