// Invariant: a bind or a connect that comes here never reaches the kernel.

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <array>
#include <cerrno>
#include <cstddef>

#include "nodes/base/assert.h"
#include "sim/linux/debug/option_names.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

Socket socket_of_type(int type) {
  return {.is_stream = (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) == SOCK_STREAM};
}

void create_pair(Program& program, Thread& thread, const Call& call) {
  if (thread.attempt(call) != 0) return;
  for (const int end : thread.load<std::array<int, 2>>(call.args[3]))
    socket_at(program, thread, end) = socket_of_type(call.int_arg(1));
}

// Only a socketpair carries bytes, and it has no options of other levels.
void set_socket_option(Program& program, Thread& thread, const Call& call) {
  if (call.int_arg(1) != SOL_SOCKET) return;
  switch (const int option = call.int_arg(2)) {
    case SO_RCVTIMEO:
    case SO_SNDTIMEO:
      if (thread.attempt(call) == 0) {
        Socket& socket = socket_at(program, thread, call.int_arg(0));
        (option == SO_RCVTIMEO ? socket.receive_timeout : socket.send_timeout) =
            load_time(thread, call.args[3], 1000);
      }
      return;
    case SO_SNDBUF: return wake_after_call(program, thread);
    case SO_RCVBUF:
    case SO_REUSEADDR:
    case SO_REUSEPORT:
    case SO_KEEPALIVE:
    case SO_BROADCAST:
    case SO_OOBINLINE:
    case SO_PRIORITY:
    case SO_LINGER: return;
    case SO_PASSCRED: throw refused("setsockopt with SO_PASSCRED", "use SO_PEERCRED");
    default:
      throw refused("setsockopt with " + name_of_socket_option(SOL_SOCKET, option),
                    "leave it unset");
  }
}

// Runtimes open IP sockets to detect IPv6.
void create_socket(Program& program, Thread& thread, const Call& call) {
  if (const int family = call.int_arg(0);
      family != AF_UNIX && family != AF_INET && family != AF_INET6) {
    return fail_and_log(program, thread, EAFNOSUPPORT,
                        refused("socket with " + name_of_family(family), kNetworkAdvice));
  }
  if (const auto created = static_cast<int>(thread.attempt(call)); created >= 0)
    socket_at(program, thread, created) = socket_of_type(call.int_arg(1));
}

// The kernel never sees a bind or a connect. Those that runtimes try by themselves end no program:
// Unix sockets for debuggers and logs, and datagrams to learn about the host.
void refuse_address(Program& program, Thread& thread, const Call& call) {
  const std::string name = name_of_call(call.number);
  if (thread.load<sa_family_t>(call.args[1]) == AF_UNIX) {
    const std::string path = thread.read_text(call.args[1] + offsetof(sockaddr_un, sun_path));
    fail_unless(!path.ends_with("/nscd/socket"), ENOENT);  // as on most machines
    return fail_and_log(program, thread, ENOENT,
                        refused(name + " for the socket " + path, kNetworkAdvice));
  }
  if (socket_at(program, thread, call.int_arg(0)).is_stream) throw refused(name, kNetworkAdvice);
  if (call.number == SYS_connect)
    return fail_and_log(program, thread, ENETUNREACH, refused(name, kNetworkAdvice));
  if (thread.load<sockaddr_in>(call.args[1]).sin_port != 0) throw refused(name, kNetworkAdvice);
  warn_once(program, refused("bind for any UDP port", "the socket receives nothing").text);
  thread.answer(0);
}

}  // namespace

Socket& socket_at(Program& program, const Thread& thread, int descriptor) {
  return program.sockets[program.streams.look_up(thread.tid(), descriptor).socket];
}

bool handle_socket_call(Program& program, Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_socket: create_socket(program, thread, call); break;
    case SYS_socketpair: create_pair(program, thread, call); break;
    case SYS_setsockopt: set_socket_option(program, thread, call); break;
    case SYS_getsockopt:
      if (call.int_arg(1) == SOL_SOCKET && call.int_arg(2) == SO_PEERCRED &&
          thread.attempt(call) == 0)
        translate_id_at(program, thread, call.args[3]);
      break;
    case SYS_bind:
    case SYS_connect:
      refuse_address(program, thread, call);
      PLUMB_ASSERT(!thread.is_before_call());
      break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
