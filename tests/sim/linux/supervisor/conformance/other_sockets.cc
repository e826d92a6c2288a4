#include <ifaddrs.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/un.h>

#include <cstring>
#include <initializer_list>

#include "tests/sim/linux/supervisor/conformance/loopback.h"

namespace {

constexpr sockaddr_un kSocketPath{AF_UNIX, "socket"};

const sockaddr* socket_path() { return reinterpret_cast<const sockaddr*>(&kSocketPath); }
int call_path(int socket) { return connect(socket, socket_path(), sizeof kSocketPath); }

void open_datagram_pair() {
  for (int& end : ends) end = bound_socket(SOCK_DGRAM);
  dial(ends[1], name_of(ends[0]));
}

}  // namespace

HOST_CASE(udp_keeps_boundaries) {
  open_datagram_pair();
  for (const int size : {5, 0, 3, 70'000}) SHOW(write(ends[1], bytes, size));
  SHOW(events_after(ends[0], POLLIN));
  int unread = 0;
  SHOW(ioctl(ends[0], FIONREAD, &unread) + unread);
  SHOW(recv(ends[0], bytes, 1, MSG_PEEK | MSG_TRUNC));
  SocketName from;
  iovec piece{bytes, 4};
  for (int i = 0; i < 3; ++i) {
    msghdr message{from.get(), from.size, &piece, 1};
    SHOW(recvmsg(ends[0], &message, 0));
    SHOW(message.msg_flags + message.msg_namelen);
  }
  SHOW(recv(ends[0], bytes, 1, MSG_DONTWAIT));
  SHOW(write(ends[0], "a", 1));
  SHOW(sendto(ends[0], "ab", 2, 0, from.get(), from.size));
  show(bytes, read(ends[1], bytes, 9));
}

HOST_CASE(udp_has_an_edge_for_each_arrival) {
  open_datagram_pair();
  const int poller = watch_edges(ends[0]);
  for (const int size : {3, 0, 5}) {
    write(ends[1], bytes, size);
    SHOW(next_edge(poller, 5000));
  }
  for (int i = 0, unread = 0; i < 4; ++i) {
    SHOW(ioctl(ends[0], FIONREAD, &unread) + unread);
    SHOW(recv(ends[0], bytes, 9, MSG_DONTWAIT));
    SHOW(next_edge(poller, 5));
  }
}

HOST_CASE(udp_in_batches) {
  open_datagram_pair();
  iovec piece{bytes, 4};
  mmsghdr messages[2] = {{{nullptr, 0, &piece, 1}}, {{nullptr, 0, &piece, 1}}};
  SHOW(sendmmsg(ends[1], messages, 2, 0));
  piece.iov_len = 3;
  for (int i = 0; i < 2;) i += recvmmsg(ends[0], messages + i, 2 - i, MSG_WAITFORONE, nullptr);
  SHOW(messages[1].msg_len);
}

HOST_CASE(udp_refusal) {
  open_datagram_pair();
  dial(ends[0], name_of(ends[0]));
  SHOW(write(ends[1], "a", 1));
  SHOW(read(ends[1], bytes, 1));
  set_option(ends[1], SOL_SOCKET, SO_RCVTIMEO, timeval{0, 5000});
  SHOW(read(ends[1], bytes, 1));
}

HOST_CASE(udp_shutdown_ends_a_wait) {
  open_datagram_pair();
  in_thread([] { nap(), shutdown(ends[0], SHUT_RDWR); });
  SHOW(read(ends[0], bytes, 1));
}

HOST_CASE(udp_after_a_shutdown) {
  open_datagram_pair();
  SHOW(shutdown(ends[1], 7));
  shutdown(ends[1], SHUT_RD);
  SHOW(recv(ends[1], bytes, 1, MSG_DONTWAIT));
  SHOW(recv(ends[1], bytes, 1, 0));
}

HOST_CASE(udp_with_odd_arguments) {
  open_datagram_pair();
  SocketName without_port = name_at("127.0.0.1");
  SHOW(sendto(ends[1], "a", 1, 0, without_port.get(), without_port.size));
  SHOW(send(ends[1], "a", 1, MSG_OOB));
  SHOW(write(ends[1], bytes, 65'508));
  write(ends[1], "a", 1);
  events_after(ends[0], POLLIN);
  SHOW(read(ends[0], bytes, 0));
  SHOW(recv(ends[0], bytes, 9, MSG_DONTWAIT));
  SHOW(dial(ends[1], SocketName{}) + port_of(ends[1]));
}

HOST_CASE(udp_drops_what_exceeds_the_buffer) {
  open_datagram_pair();
  set_option(ends[0], SOL_SOCKET, SO_RCVBUF, 50'000);
  for (int i = 0; i < 9; ++i) write(ends[1], bytes, 30'000);
  int count = 0;
  events_after(ends[0], POLLIN);
  while (recv(ends[0], bytes, 1, MSG_DONTWAIT) > 0) ++count;
  SHOW(count > 0 && count < 9);
}

HOST_CASE(udp_reaches_the_newest_socket_of_a_port) {
  for (int& end : ends)
    set_option(end = socket(AF_INET, SOCK_DGRAM, 0), SOL_SOCKET, SO_REUSEADDR, 1);
  bind_to(ends[0], name_at("127.0.0.1"));
  SocketName name = name_of(ends[0]);
  bind_to(ends[1], name);
  for (int i = 0; i < 4; ++i) {
    sendto(bound_socket(SOCK_DGRAM), "a", 1, 0, name.get(), name.size);
    SHOW(read(ends[1], bytes, 1));
  }
}

HOST_CASE(udp_refusal_without_a_connection) {
  open_datagram_pair();
  const int sender = bound_socket(SOCK_DGRAM);
  set_option(sender, SOL_IP, IP_RECVERR, 1);
  SocketName name = name_of(ends[1]);
  sendto(sender, "a", 1, 0, name.get(), name.size);
  SHOW(read(sender, bytes, 1));
}

HOST_REFUSED(udp_queue_of_errors, "MSG_ERRQUEUE") {
  open_datagram_pair();
  set_option(ends[0], SOL_IP, IP_RECVERR, 1);
  SHOW(recv(ends[0], bytes, 1, MSG_ERRQUEUE));
}

HOST_REFUSED(udp_in_pieces, "MSG_MORE") {
  open_datagram_pair();
  SHOW(send(ends[1], "a", 1, MSG_MORE));
}

HOST_CASE(unix_path) {
  for (int& end : ends) end = socket(AF_UNIX, SOCK_STREAM, 0);
  SHOW(call_path(ends[1]));
  for (const int end : ends) SHOW(bind(end, socket_path(), sizeof kSocketPath));
  SHOW(call_path(ends[1]));
  listen(ends[0], 1);
  const pid_t child = in_child([] {
    nap(), call_path(ends[1]);
    for (int i = 0; i < 2; ++i) nap(), write(ends[1], "a", 1);
  });
  const int accepted = accept(ends[0], nullptr, nullptr);
  SHOW(option_of(accepted, SOL_SOCKET, SO_PEERCRED) == child);
  SHOW(recv(accepted, bytes, 2, MSG_WAITALL));
  SHOW(unlink(kSocketPath.sun_path));
}

HOST_CASE(unix_datagram_to_a_path) {
  for (int& end : ends) end = socket(AF_UNIX, SOCK_DGRAM, 0);
  SHOW(bind(ends[0], socket_path(), sizeof kSocketPath));
  in_thread([] { nap(), sendto(ends[1], "ab", 2, 0, socket_path(), sizeof kSocketPath); });
  SHOW(read(ends[0], bytes, 9));
}

HOST_CASE(unix_name_from_the_kernel) {
  for (int& end : ends)
    SHOW(bind(end = socket(AF_UNIX, SOCK_DGRAM, 0), socket_path(), sizeof(sa_family_t)));
  SHOW(name_of(ends[0]).size);
  SHOW(dial(ends[1], name_of(ends[0])));
}

HOST_CASE(interface_of_the_loopback) {
  ifaddrs* one = nullptr;
  SHOW(getifaddrs(&one));
  while (strcmp(one->ifa_name, "lo") != 0 || one->ifa_addr->sa_family != AF_INET)
    one = one->ifa_next;
  SHOW(one->ifa_flags);
  for (const sockaddr* address : {one->ifa_addr, one->ifa_netmask})
    SHOW(reinterpret_cast<const sockaddr_in*>(address)->sin_addr.s_addr);
  show(if_indextoname(1, bytes), if_nametoindex("lo"));
  SHOW(if_nametoindex("missing"));
  ifreq first{};
  ifconf list{sizeof first, {reinterpret_cast<char*>(&first)}};
  const int any = socket(AF_INET, SOCK_DGRAM, 0);
  SHOW(ioctl(any, SIOCGIFCONF, &list));
  SHOW(ioctl(any, SIOCGIFFLAGS, &first));
  show(first.ifr_name, first.ifr_flags);
}
