#include "sim/linux/sockets/socket_model.h"

#include <fmt/format.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>

#include "sim/linux/debug/option_names.h"
#include "sim/linux/sockets/socket_call.h"
#include "sim/linux/sockets/unix_sockets.h"
#include "sim/linux/supervisor/filter.h"

namespace plumbline::supervisor {
namespace {

// Their first argument may be a socket.
constexpr long kCalls[] = {
    SYS_read,     SYS_write,       SYS_readv,       SYS_writev,     SYS_recvfrom,   SYS_sendto,
    SYS_recvmsg,  SYS_sendmsg,     SYS_recvmmsg,    SYS_sendmmsg,   SYS_preadv2,    SYS_pwritev2,
    SYS_sendfile, SYS_bind,        SYS_listen,      SYS_accept,     SYS_accept4,    SYS_connect,
    SYS_shutdown, SYS_getsockname, SYS_getpeername, SYS_setsockopt, SYS_getsockopt, SYS_ioctl};

bool has_model(int family, int type, int protocol) {
  if (family == AF_NETLINK) return protocol == NETLINK_ROUTE;
  if (family != AF_INET && family != AF_INET6) return false;
  if (type != SOCK_STREAM && type != SOCK_DGRAM) return false;
  return protocol == 0 || protocol == (type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP);
}

void bind(const SocketCall& call) {
  if (call.socket.family == AF_NETLINK) return;
  const Endpoint local = call.load_address(call.args[1], call.args[2]);
  if (call.socket.state == IpSocket::kOver && !call.socket.is_paired)
    throw refused("bind for a socket that has ended", "use a new socket");
  fail_unless(call.socket.local.port == 0, EINVAL);
  fail_unless(
      is_ip6(local.ip) || local.ip == kForeignIp || !call.socket.option(SOL_IPV6, IPV6_V6ONLY),
      EINVAL);
  call.network.poll();
  call.network.check_time_waits(call.socket, local);
  call.network.bind(call.socket, local);
}

// Answers SIOCOUTQ and SIOCINQ, except for the bytes of a stream, which the kernel counts.
bool count_queued(const SocketCall& call) {
  const IpSocket& socket = call.socket;
  const int request = call.int_arg(1);
  if (request != TIOCOUTQ && request != FIONREAD) return false;
  fail_unless(socket.state != IpSocket::kListening, EINVAL);
  if (request == FIONREAD && socket.is_tcp()) return false;
  Word count = 0;
  if (request == FIONREAD && !socket.queue.empty()) count = socket.queue.front().bytes.size();
  // A socket that has ended in good order gets no more acknowledgements, and lacks none.
  if (request == TIOCOUTQ && (socket.state != IpSocket::kOver || socket.has_failed))
    count = socket.written - socket.acknowledged;
  call.thread.store(call.args[2], static_cast<int>(count));
  return true;
}

bool handle_ip_call(const SocketCall& call) {
  const IpSocket& socket = call.socket;
  switch (call.number) {
    case SYS_setsockopt:
    case SYS_getsockopt: return handle_ip_option(call);
    case SYS_bind: bind(call); break;
    case SYS_getsockname: call.store_address(socket.local, call.args[1], call.args[2]); break;
    case SYS_getpeername:
      fail_unless(socket.is_tcp() ? socket.state == IpSocket::kConnected : socket.peer.port != 0,
                  ENOTCONN);
      call.store_address(socket.peer, call.args[1], call.args[2]);
      break;
    case SYS_ioctl:
      if (!count_queued(call)) return false;
      break;
    case SYS_read:
    case SYS_readv:
      // Unlike recv, these do not even look at the socket if they have no room.
      if (size_of(transfer_of(call.program, call.thread, call, false)) == 0) break;
      [[fallthrough]];
    default:
      if (socket.is_tcp() ? handle_tcp_call(call) : handle_datagram_call(call)) return true;
      fail_and_log(call.program, call.thread, ENOSYS,
                   refused(name_of_call(call.number) + " for this kind of socket", "it fails"));
      return true;
  }
  call.thread.answer(0);
  return true;
}

class SocketModel : public Model {
 public:
  explicit SocketModel(Host& host) : program_(host.program), network_(host), unix_(host.program) {}

  bool handle(Thread& thread, const Call& call) override {
    if (call.number == SYS_socket) return create(thread, call);
    if (call.number == SYS_splice) return refuse_splice(thread, call);
    if (std::ranges::count(kCalls, call.number) == 0) return false;
    if (call.number == SYS_ioctl && handle_interface_ioctl(thread, call, network_.ip()))
      return true;
    IpSocket* const socket = network_.find(thread, call.int_arg(0));
    if (socket == nullptr) return unix_.handle(thread, call);
    return handle_ip_call({call, program_, thread, network_, *socket});
  }
  void take(const Note& note) override { network_.take(note); }
  void settle() override { network_.poll(); }
  std::optional<std::string> text_in_proc(const Thread*, const std::string& name) override {
    return text_of_net_file(network_, name);
  }
  void after_kill() override { network_.close_all(); }
  void follow_fork(const Renumbering& numbers) override {
    network_.follow_fork(numbers);
    unix_.follow_fork(numbers);
  }

 private:
  bool create(Thread& thread, const Call& call) {
    const int family = call.int_arg(0);
    if (family == AF_UNIX) return false;
    const Word flags = call.args[1] & (SOCK_NONBLOCK | SOCK_CLOEXEC);
    const int type = family == AF_NETLINK ? SOCK_RAW : static_cast<int>(call.args[1] & ~flags);
    if (const int protocol = call.int_arg(2); !has_model(family, type, protocol)) {
      const std::string what = fmt::format("socket with {}, type {} and protocol {}",
                                           name_of_family(family), type, protocol);
      fail_and_log(program_, thread, EPROTONOSUPPORT, refused(what, "it fails"));
    } else if (const long made = thread.attempt({SYS_socket, {AF_UNIX, SOCK_STREAM | flags}});
               made >= 0) {
      IpSocket& socket = network_.create(family, type);
      network_.attach(socket, thread, static_cast<int>(made));
      if (family == AF_NETLINK) socket.local.port = ephemeral_port(socket.id);
    }
    return true;
  }

  // Go falls back to read and write only after EINVAL.
  bool refuse_splice(Thread& thread, const Call& call) {
    if (!network_.find(thread, call.int_arg(0)) && !network_.find(thread, call.int_arg(2)))
      return false;
    fail_and_log(program_, thread, EINVAL,
                 refused("splice for a socket", "it fails, and so programs use read and write"));
    return true;
  }

  Program& program_;
  Network network_;
  UnixSockets unix_;
};

}  // namespace

std::unique_ptr<Model> make_socket_model(Host& host) { return std::make_unique<SocketModel>(host); }

}  // namespace plumbline::supervisor
