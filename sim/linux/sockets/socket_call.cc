#include "sim/linux/sockets/socket_call.h"

#include <linux/netlink.h>
#include <netinet/in.h>
#include <sys/syscall.h>

#include <cerrno>
#include <cstddef>
#include <utility>

namespace plumbline::supervisor {
namespace {

Ip ip_of(in_addr_t address) {
  const Ip ip = ntohl(address);
  return is_ip6(ip) ? kForeignIp : ip;
}

}  // namespace

void SocketCall::complete(Word result) const {
  thread.answer(static_cast<long>(result));
  thread.poll_deadline.reset();
  thread.bytes_written = 0;
  program.scheduler.count_progress();
  program.scheduler.yield();
}

void SocketCall::wait_to_read(Word flags) const {
  attempt_or_wait(program, thread,
                  {SYS_recvfrom, {args[0], thread.scratch, 1, flags & MSG_DONTWAIT}}, false);
}

void SocketCall::wait_to_write(Word flags) const {
  attempt_or_wait(program, thread, {SYS_sendto, {args[0], thread.scratch, 1, flags}}, true);
}

int SocketCall::take_error() const {
  if (socket.error == 0) return 0;
  const Borrowed theirs = borrow();
  int ignored = 0;
  socklen_t size = sizeof ignored;
  ::getsockopt(theirs, SOL_SOCKET, SO_ERROR, &ignored, &size);
  const int error = std::exchange(socket.error, 0);
  Network::drop_tokens(socket, theirs);
  return error;
}

void SocketCall::fail_if_error() const {
  if (socket.error != 0) throw CallError{take_error()};
}

Endpoint SocketCall::load_address(Word address, Word size) const {
  fail_unless(static_cast<socklen_t>(size) >= sizeof(sockaddr_in), EINVAL);
  const auto four = thread.load<sockaddr_in>(address);
  const std::uint16_t port = ntohs(four.sin_port);
  // Linux lets bind() omit the family of the wildcard.
  const bool is_ip4 =
      four.sin_family == AF_INET || (four.sin_family == AF_UNSPEC && four.sin_addr.s_addr == 0);
  if (is_ip4 && (socket.family == AF_INET || !socket.is_tcp()))
    return {ip_of(four.sin_addr.s_addr), port};
  fail_unless(socket.family == AF_INET6, EAFNOSUPPORT);
  fail_unless(static_cast<socklen_t>(size) >= offsetof(sockaddr_in6, sin6_scope_id), EINVAL);
  fail_unless(four.sin_family == AF_INET6, EAFNOSUPPORT);
  const auto six = thread.load<in6_addr>(address + offsetof(sockaddr_in6, sin6_addr));
  if (IN6_IS_ADDR_V4MAPPED(&six)) return {ip_of(six.s6_addr32[3]), port};
  if (IN6_IS_ADDR_LOOPBACK(&six)) return {kLoopback6, port};
  return {IN6_IS_ADDR_UNSPECIFIED(&six) ? kAnyIp : kForeignIp, port};
}

std::string address_bytes(int family, Endpoint endpoint) {
  const auto [ip, port] = endpoint;
  if (family == AF_NETLINK) return bytes_of(sockaddr_nl{AF_NETLINK, 0, port, 0});
  if (family == AF_INET) return bytes_of(sockaddr_in{AF_INET, htons(port), {htonl(ip)}, {}});
  in6_addr six = ip == kLoopback6 ? in6addr_loopback : in6addr_any;
  if (!is_ip6(ip)) {
    six.s6_addr16[5] = 0xffff;
    six.s6_addr32[3] = htonl(ip);
  }
  return bytes_of(sockaddr_in6{AF_INET6, htons(port), 0, six, 0});
}

void SocketCall::store_address(Endpoint endpoint, Word address, Word size_at) const {
  if (address == 0) return;
  const std::string bytes = address_bytes(socket.family, endpoint);
  thread.write(address, bytes.substr(0, thread.load<socklen_t>(size_at)));
  thread.store(size_at, static_cast<socklen_t>(bytes.size()));
}

void SocketCall::store_source(Endpoint source) const {
  if (number != SYS_recvfrom && number != SYS_recvmsg) return;
  const Word address = number == SYS_recvfrom ? args[4] : thread.load<Word>(args[1]);
  const Word size_at = number == SYS_recvfrom ? args[5] : args[1] + offsetof(msghdr, msg_namelen);
  if (!socket.is_tcp()) return store_address(source, address, size_at);
  if (address != 0) thread.store(size_at, socklen_t{0});
}

}  // namespace plumbline::supervisor
