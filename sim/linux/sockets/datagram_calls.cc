#include <sys/syscall.h>

#include <bit>
#include <cerrno>
#include <cstddef>
#include <tuple>
#include <utility>

#include "sim/linux/sockets/socket_call.h"

namespace plumbline::supervisor {
namespace {

constexpr Word kDatagramMax = 65'507;
constexpr Word kDatagramMaxOfIp6 = 65'527;

void set_peer(const SocketCall& call) {
  IpSocket& socket = call.socket;
  const auto family = call.thread.load<sa_family_t>(call.args[1]);
  if (family == AF_UNSPEC) {
    socket.peer = {};
    if (std::exchange(socket.chose_port, false)) socket.local.port = 0;
    if (socket.chose_source) socket.local.ip = socket.family == AF_INET ? kAnyIp4 : kAnyIp;
  } else if (family != AF_NETLINK) {
    socket.chose_source |= is_wildcard(socket.local.ip);
    std::tie(socket.local, socket.peer) =
        call.network.route(socket, call.load_address(call.args[1], call.args[2]));
  }
  call.thread.answer(0);
}

Endpoint destination_of(const SocketCall& call) {
  if (call.number == SYS_sendto && call.args[4] != 0)
    return call.load_address(call.args[4], call.args[5]);
  if (call.number == SYS_sendmsg) {
    const auto message = call.thread.load<msghdr>(call.args[1]);
    if (message.msg_controllen != 0)
      throw refused("sendmsg with control data for UDP", "leave that out");
    if (message.msg_name != nullptr && message.msg_namelen != 0)
      return call.load_address(std::bit_cast<Word>(message.msg_name), message.msg_namelen);
  }
  fail_unless(call.socket.peer != Endpoint{}, EDESTADDRREQ);
  return call.socket.peer;
}

Word send_datagram(const SocketCall& call) {
  IpSocket& socket = call.socket;
  Network& network = call.network;
  const Transfer transfer = transfer_of(call.program, call.thread, call, true);
  if (transfer.flags.value_or(0) & MSG_MORE)
    throw refused("send with MSG_MORE for UDP", "use sendmsg");
  fail_unless((transfer.flags.value_or(0) & MSG_OOB) == 0, EOPNOTSUPP);
  fail_unless(size_of(transfer) <= kDatagramMaxOfIp6, EMSGSIZE);
  fail_unless(!socket.has_finished, EPIPE);
  call.fail_if_error();
  const std::string bytes = gather(call.thread, transfer, 0, kDatagramMaxOfIp6);
  if (socket.family == AF_NETLINK) {
    for (std::string& part : answer_netlink(call.program, bytes, socket.local.port, network.ip()))
      network.enqueue(socket, {{}, std::move(part)});
  } else {
    const auto [from, to] = network.route(socket, destination_of(call));
    fail_unless(to.port != 0, EINVAL);
    fail_unless(is_ip6(to.ip) || bytes.size() <= kDatagramMax, EMSGSIZE);
    if (to.ip == (network.ip() | 255))
      throw refused("send to a broadcast address", "list the peers");
    network.send_datagram({from, to, bytes});
  }
  return bytes.size();
}

// REQUIRES: a datagram has arrived.
Word take_datagram(const SocketCall& call) {
  const Transfer transfer = transfer_of(call.program, call.thread, call, false);
  const Word flags = transfer.flags.value_or(0);
  const Arrival& first = call.socket.queue.front();
  const Word size = first.bytes.size();
  const Word copied = scatter(call.thread, transfer, first.bytes);
  call.store_source(first.source);
  if (call.number == SYS_recvmsg) {
    call.thread.store(call.args[1] + offsetof(msghdr, msg_controllen), Word{0});
    call.thread.store<int>(call.args[1] + offsetof(msghdr, msg_flags),
                           copied < size ? MSG_TRUNC : 0);
  }
  if ((flags & MSG_PEEK) == 0) call.network.dequeue(call.socket, call.borrow());
  return flags & MSG_TRUNC ? size : copied;
}

// Makes the call `number` for each entry of sendmmsg or recvmmsg, until one would fail or wait.
Word transfer_many(const SocketCall& call, long number) {
  Word count = 0;
  for (SocketCall one = call; count < static_cast<unsigned>(call.args[2]); ++count) {
    if (number == SYS_recvmsg ? call.socket.queue.empty() : count > 0 && call.socket.error != 0)
      break;
    one.number = number;
    one.args = {call.args[0], call.args[1] + count * sizeof(mmsghdr), call.args[3]};
    const Word size = number == SYS_recvmsg ? take_datagram(one) : send_datagram(one);
    call.thread.store(one.args[1] + offsetof(mmsghdr, msg_len), static_cast<unsigned>(size));
  }
  return count;
}

void receive_datagram(const SocketCall& call, Word flags) {
  const bool is_many = call.number == SYS_recvmmsg;
  if (is_many && (flags & (MSG_WAITFORONE | MSG_DONTWAIT)) == 0 && call.borrow().blocks())
    throw refused("recvmmsg to wait for several datagrams", "add MSG_WAITFORONE");
  if (flags & MSG_ERRQUEUE) {
    fail_unless(
        call.socket.wants_errors_from(kLoopback4) || call.socket.wants_errors_from(kLoopback6),
        EAGAIN);
    return fail_and_log(call.program, call.thread, EAGAIN,
                        refused("recv with MSG_ERRQUEUE", "that queue is always empty"));
  }
  call.fail_if_error();
  // After a shutdown, only a call that would wait returns 0.
  if (call.socket.queue.empty() && call.socket.peer_has_finished)
    fail_unless((flags & MSG_DONTWAIT) == 0 && call.borrow().blocks(), EAGAIN);
  if (call.socket.queue.empty()) return call.wait_to_read(flags);
  call.complete(is_many ? transfer_many(call, SYS_recvmsg) : take_datagram(call));
}

// It ends the waits of other threads even where it fails.
void stop_datagrams(const SocketCall& call) {
  const int how = call.int_arg(1);
  fail_unless(how == SHUT_RD || how == SHUT_WR || how == SHUT_RDWR, EINVAL);
  if (how != SHUT_RD) call.socket.has_finished = true;
  if (how != SHUT_WR) {
    call.socket.peer_has_finished = true;
    call.socket.end.finish();
  }
  call.program.scheduler.wake({Event::kFiles});
  call.thread.answer(call.socket.peer == Endpoint{} ? -ENOTCONN : 0);
}

}  // namespace

bool handle_datagram_call(const SocketCall& call) {
  switch (call.number) {
    case SYS_listen:
    case SYS_accept:
    case SYS_accept4: throw CallError{EOPNOTSUPP};
    case SYS_connect: set_peer(call); break;
    case SYS_shutdown: stop_datagrams(call); break;
    case SYS_read:
    case SYS_readv: receive_datagram(call, 0); break;
    case SYS_recvmsg: receive_datagram(call, call.args[2]); break;
    case SYS_recvfrom:
    case SYS_recvmmsg: receive_datagram(call, call.args[3]); break;
    case SYS_write:
    case SYS_writev:
    case SYS_sendto:
    case SYS_sendmsg: call.complete(send_datagram(call)); break;
    case SYS_sendmmsg: call.complete(transfer_many(call, SYS_sendmsg)); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
