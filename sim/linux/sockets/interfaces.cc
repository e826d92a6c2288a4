#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <sys/ioctl.h>

#include <array>
#include <bit>
#include <cerrno>
#include <cstddef>
#include <cstring>

#include "sim/linux/debug/option_names.h"
#include "sim/linux/sockets/socket_call.h"

namespace plumbline::supervisor {
namespace {

struct Interface {
  Ip mask() const { return ~0U << (32 - prefix); }
  std::string mac() const {
    return type == ARPHRD_ETHER ? "\2\2" + bytes_of(htonl(ip)) : std::string(6, '\0');
  }

  int index;
  std::string name;
  Ip ip;
  unsigned char prefix;
  unsigned short type;
  unsigned flags;
  int mtu;
};

std::array<Interface, 2> interfaces_with(Ip own) {
  constexpr unsigned kUp = IFF_UP | IFF_RUNNING | 1 << 16;  // IFF_LOWER_UP
  return {{{1, "lo", kLoopback4, 8, ARPHRD_LOOPBACK, kUp | IFF_LOOPBACK, 65'536},
           {2, "eth0", own, 24, ARPHRD_ETHER, kUp | IFF_BROADCAST | IFF_MULTICAST, 1500}}};
}

std::string padded(std::string bytes, std::size_t size) {
  bytes.resize(size);
  return bytes;
}

std::string attribute(unsigned short type, const std::string& value) {
  return bytes_of(rtattr{static_cast<unsigned short>(RTA_LENGTH(value.size())), type}) +
         padded(value, RTA_ALIGN(value.size()));
}

std::string link_record(const Interface& one) {
  return bytes_of(ifinfomsg{AF_UNSPEC, 0, one.type, one.index, one.flags, 0}) +
         attribute(IFLA_IFNAME, one.name + '\0') + attribute(IFLA_MTU, bytes_of(one.mtu)) +
         attribute(IFLA_TXQLEN, bytes_of(1000)) + attribute(IFLA_ADDRESS, one.mac());
}

std::string address_record(const Interface& one) {
  const unsigned char scope = is_loopback(one.ip) ? RT_SCOPE_HOST : RT_SCOPE_UNIVERSE;
  const std::string ip = bytes_of(htonl(one.ip));
  return bytes_of(ifaddrmsg{AF_INET, one.prefix, IFA_F_PERMANENT, scope,
                            static_cast<unsigned>(one.index)}) +
         attribute(IFA_ADDRESS, ip) + attribute(IFA_LOCAL, ip) +
         attribute(IFA_LABEL, one.name + '\0');
}

std::string loopback6_record() {
  return bytes_of(ifaddrmsg{AF_INET6, 128, IFA_F_PERMANENT, RT_SCOPE_HOST, 1}) +
         attribute(IFA_ADDRESS, bytes_of(in6addr_loopback));
}

std::string route_record(const Interface& one) {
  return bytes_of(rtmsg{AF_INET, one.prefix, 0, 0, RT_TABLE_MAIN, RTPROT_KERNEL, RT_SCOPE_LINK,
                        RTN_UNICAST, 0}) +
         attribute(RTA_DST, bytes_of(htonl(one.ip & one.mask()))) +
         attribute(RTA_PREFSRC, bytes_of(htonl(one.ip))) + attribute(RTA_OIF, bytes_of(one.index));
}

std::vector<std::string> records_for(int request, int family, Ip own) {
  const auto [lo, eth0] = interfaces_with(own);
  if (request == RTM_GETLINK) return {link_record(lo), link_record(eth0)};
  std::vector<std::string> records;
  if (request == RTM_GETROUTE && family != AF_INET6) records = {route_record(eth0)};
  if (request == RTM_GETADDR && family != AF_INET6)
    records = {address_record(lo), address_record(eth0)};
  if (request == RTM_GETADDR && family != AF_INET) records.push_back(loopback6_record());
  return records;
}

// What follows the name in an ifreq. Empty for a request without a model.
std::string property_of(const Interface& one, unsigned request) {
  switch (request) {
    case SIOCGIFNAME:
    case SIOCGIFINDEX: return bytes_of(one.index);
    case SIOCGIFFLAGS: return bytes_of(static_cast<short>(one.flags));
    case SIOCGIFMTU: return bytes_of(one.mtu);
    case SIOCGIFHWADDR: return bytes_of(one.type) + one.mac();
    case SIOCGIFADDR: return address_bytes(AF_INET, {one.ip});
    case SIOCGIFNETMASK: return address_bytes(AF_INET, {one.mask()});
    case SIOCGIFBRDADDR: return address_bytes(AF_INET, {});
    default: return {};
  }
}

void list_interfaces(Thread& thread, Word address, Ip own) {
  std::string all;
  for (const Interface& one : interfaces_with(own))
    all += padded(padded(one.name, IFNAMSIZ) + property_of(one, SIOCGIFADDR), sizeof(ifreq));
  if (const auto list = thread.load<ifconf>(address); list.ifc_buf != nullptr) {
    all = all.substr(0, list.ifc_len / sizeof(ifreq) * sizeof(ifreq));
    thread.write(std::bit_cast<Word>(list.ifc_buf), all);
  }
  thread.store(address, static_cast<int>(all.size()));
}

void describe_interface(Thread& thread, unsigned request, Word address, Ip own) {
  const auto asked = thread.load<ifreq>(address);
  for (const Interface& one : interfaces_with(own)) {
    if (request == SIOCGIFNAME ? asked.ifr_ifindex == one.index
                               : std::strncmp(asked.ifr_name, one.name.c_str(), IFNAMSIZ) == 0)
      return thread.write(address, padded(one.name, IFNAMSIZ) + property_of(one, request));
  }
  throw CallError{ENODEV};
}

}  // namespace

bool handle_interface_ioctl(Thread& thread, const Call& call, Ip own) {
  const unsigned request = call.int_arg(1);
  if (request != SIOCGIFCONF && property_of(interfaces_with(own)[0], request).empty()) return false;
  if (request == SIOCGIFCONF) {
    list_interfaces(thread, call.args[2], own);
  } else {
    describe_interface(thread, request, call.args[2], own);
  }
  thread.answer(0);
  return true;
}

std::vector<std::string> answer_netlink(Program& program, const std::string& request, unsigned port,
                                        Ip own) {
  nlmsghdr asked{};
  fail_unless(request.size() > sizeof asked, EINVAL);
  std::memcpy(&asked, request.data(), sizeof asked);
  const auto message = [&](std::uint16_t type, std::uint16_t flags, const std::string& body) {
    const auto size = static_cast<unsigned>(NLMSG_LENGTH(body.size()));
    return bytes_of(nlmsghdr{size, type, flags, asked.nlmsg_seq, port}) + body;
  };
  const int type = asked.nlmsg_type;
  if ((asked.nlmsg_flags & NLM_F_DUMP) == 0 ||
      (type != RTM_GETLINK && type != RTM_GETADDR && type != RTM_GETROUTE)) {
    warn_once(program, refused("netlink with " + name_of_netlink_request(type), "it fails").text);
    return {message(NLMSG_ERROR, 0, bytes_of(nlmsgerr{-EOPNOTSUPP, asked}))};
  }
  std::vector<std::string> parts;
  for (const std::string& record : records_for(type, request[sizeof asked], own))
    parts.push_back(message(type - RTM_GETLINK + RTM_NEWLINK, NLM_F_MULTI, record));
  parts.push_back(message(NLMSG_DONE, NLM_F_MULTI, bytes_of(0)));
  return parts;
}

}  // namespace plumbline::supervisor
