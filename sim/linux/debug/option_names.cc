#include "sim/linux/debug/option_names.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/random.h>
#include <linux/rtnetlink.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <ranges>
#include <string_view>

#include "sim/linux/files/linux_fs.h"

// The name of `value` among the constants that follow.
#define PLUMB_NAME_AMONG(value, ...) find_name(value, {__VA_ARGS__}, #__VA_ARGS__)

namespace plumbline::supervisor {
namespace {

std::optional<std::string> find_name(long value, std::initializer_list<long> values,
                                     std::string_view names) {
  for (const auto [one, name] :
       std::views::zip(values, std::views::split(names, std::string_view(", ")))) {
    if (one == value) return std::string(std::string_view(name));
  }
  return std::nullopt;
}

std::optional<std::string> find_socket_option(int level, int option) {
  switch (level) {
    case SOL_SOCKET:
      return PLUMB_NAME_AMONG(option, SO_DEBUG, SO_DONTROUTE, SO_RCVLOWAT, SO_SNDLOWAT, SO_PASSCRED,
                              SO_PASSSEC, SO_PEERSEC, SO_BINDTODEVICE, SO_ATTACH_FILTER, SO_MARK,
                              SO_TIMESTAMP, SO_TIMESTAMPNS, SO_TIMESTAMPING, SO_SNDBUFFORCE,
                              SO_RCVBUFFORCE, SO_RXQ_OVFL, SO_BUSY_POLL, SO_MAX_PACING_RATE,
                              SO_INCOMING_CPU, SO_ATTACH_REUSEPORT_CBPF, SO_COOKIE, SO_ZEROCOPY);
    case SOL_TCP:
      return PLUMB_NAME_AMONG(option, TCP_SYNCNT, TCP_LINGER2, TCP_WINDOW_CLAMP, TCP_CONGESTION,
                              TCP_MD5SIG, TCP_REPAIR, TCP_SAVE_SYN, TCP_ULP, TCP_INQ);
    case SOL_UDP: return PLUMB_NAME_AMONG(option, UDP_CORK, UDP_SEGMENT, UDP_GRO);
    case SOL_IP:
      return PLUMB_NAME_AMONG(option, IP_OPTIONS, IP_PKTINFO, IP_RECVTTL, IP_RECVTOS, IP_MTU,
                              IP_FREEBIND, IP_TRANSPARENT, IP_MULTICAST_IF, IP_MULTICAST_TTL,
                              IP_MULTICAST_LOOP, IP_ADD_MEMBERSHIP, MCAST_JOIN_GROUP);
    case SOL_IPV6:
      return PLUMB_NAME_AMONG(option, IPV6_RECVPKTINFO, IPV6_RECVTCLASS, IPV6_MTU_DISCOVER,
                              IPV6_MTU, IPV6_DONTFRAG, IPV6_TRANSPARENT, IPV6_MULTICAST_IF,
                              IPV6_MULTICAST_LOOP, IPV6_ADD_MEMBERSHIP, MCAST_JOIN_GROUP);
    default: return std::nullopt;
  }
}

}  // namespace

std::string name_of_ioctl(unsigned request) {
  return PLUMB_NAME_AMONG(request, FIOSETOWN, FIOGETOWN, SIOCSPGRP, SIOCGPGRP, SIOCATMARK,
                          SIOCOUTQNSD, SIOCETHTOOL, SIOCSIFFLAGS, SIOCSIFADDR, SIOCGIFTXQLEN,
                          SIOCGIFMETRIC, SIOCGIFMAP, SIOCGIFDSTADDR, SIOCGARP, SIOCADDRT, FIGETBSZ,
                          FICLONERANGE, FIFREEZE, FITRIM, FS_IOC_FSGETXATTR, FS_IOC_FSSETXATTR,
                          BLKGETSIZE, BLKGETSIZE64, BLKSSZGET, BLKPBSZGET, BLKDISCARD, RNDGETENTCNT)
      .value_or(fmt::format("request {:#x}", request));
}

std::string name_of_fcntl(int command) {
  return PLUMB_NAME_AMONG(command, F_DUPFD, F_GETFD, F_SETFD, F_GETFL, F_SETFL, F_GETLK, F_SETLK,
                          F_SETLKW, F_SETOWN, F_GETOWN, F_SETSIG, F_GETSIG, F_SETOWN_EX,
                          F_GETOWN_EX, F_SETLEASE, F_GETLEASE, F_NOTIFY, F_GET_RW_HINT)
      .value_or(std::to_string(command));
}

std::string name_of_socket_option(int level, int option) {
  return find_socket_option(level, option)
      .value_or(fmt::format("option {} of level {}", option, level));
}

std::string name_of_family(int family) {
  return PLUMB_NAME_AMONG(family, AF_INET, AF_INET6, AF_NETLINK, AF_PACKET, AF_ALG, AF_VSOCK)
      .value_or(fmt::format("family {}", family));
}

std::string name_of_netlink_request(int type) {
  return PLUMB_NAME_AMONG(type, RTM_GETLINK, RTM_NEWLINK, RTM_GETADDR, RTM_NEWADDR, RTM_GETROUTE,
                          RTM_NEWROUTE, RTM_GETNEIGH, RTM_GETRULE, RTM_GETQDISC)
      .value_or(fmt::format("request {}", type));
}

}  // namespace plumbline::supervisor
