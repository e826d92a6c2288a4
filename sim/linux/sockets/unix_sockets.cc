#include "sim/linux/sockets/unix_sockets.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <bit>
#include <cerrno>
#include <cstring>
#include <string>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// Empty for an abstract name, which the host's network namespace confines.
std::string load_path(const Thread& thread, Word address, socklen_t size) {
  sockaddr_un name{};
  fail_unless(size <= sizeof name, EINVAL);
  thread.read(address, &name, size);
  if (name.sun_family != AF_UNIX) return {};
  return {name.sun_path, ::strnlen(name.sun_path, sizeof name.sun_path)};
}

std::pair<dev_t, ino_t> file_at(const Thread& thread, std::string path) {
  const std::string self = "/proc/self/";
  if (!path.starts_with('/')) path = self + "cwd/" + path;
  if (path.starts_with(self)) path.replace(0, self.size(), fmt::format("/proc/{}/", thread.tid()));
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) throw CallError{errno};
  return {file.st_dev, file.st_ino};
}

}  // namespace

void UnixSockets::bind(Thread& thread, const Call& call) {
  if (call.int_arg(2) == sizeof(sa_family_t)) {  // the kernel would draw such a name at random
    sockaddr_un name{AF_UNIX, {}};
    fmt::format_to(name.sun_path + 1, "{:05x}", ++names_);
    thread.store(thread.scratch, name);
    thread.attempt(call.with(1, thread.scratch).with(2, sizeof(sa_family_t) + 6));
    return;
  }
  const std::string path = load_path(thread, call.args[1], call.int_arg(2));
  if (thread.attempt(call) == 0 && !path.empty()) bound_.insert(file_at(thread, path));
}

void UnixSockets::accept(Thread& thread, const Call& call) {
  attempt_or_wait(program_, thread, call, false);
  if (const auto created = static_cast<int>(thread.registers().rax); created >= 0)
    socket_at(program_, thread, created) = {socket_at(program_, thread, call.int_arg(0)).is_stream};
}

bool UnixSockets::reach(Thread& thread, const Call& call, Word address, Word size) {
  if (address == 0 || size == 0) return false;
  const std::string path = load_path(thread, address, static_cast<socklen_t>(size));
  if (path.empty() || bound_.contains(file_at(thread, path))) {
    attempt_or_wait(program_, thread, call, true);
  } else {
    fail_and_log(program_, thread, ECONNREFUSED,
                 refused("connect for " + path + " without a bind by this host",
                         "it fails, so use TCP between hosts"));
  }
  return true;
}

void UnixSockets::show_peer(Thread& thread, const Call& call) {
  if (thread.attempt(call) != 0) return;
  translate_id_at(program_, thread, call.args[3]);
  if (const ThreadId before_fork = socket_at(program_, thread, call.int_arg(0)).peer)
    thread.store(call.args[3], before_fork);
  const auto peer = program_.threads.find(thread.load<ThreadId>(call.args[3]));
  if (peer == program_.threads.end() || thread.load<socklen_t>(call.args[4]) < sizeof(ucred))
    return;
  const ThreadSettings& settings = peer->second.settings;
  thread.store(call.args[3], ucred{peer->first, settings.user.effective, settings.group.effective});
}

bool UnixSockets::handle(Thread& thread, const Call& call) {
  switch (call.number) {
    case SYS_bind: bind(thread, call); break;
    case SYS_listen:
    case SYS_getsockname:
    case SYS_getpeername: break;
    case SYS_accept:
    case SYS_accept4: accept(thread, call); break;
    case SYS_connect: return reach(thread, call, call.args[1], call.args[2]);
    case SYS_sendto: return reach(thread, call, call.args[4], call.args[5]);
    case SYS_sendmsg: {
      const auto message = thread.load<msghdr>(call.args[1]);
      return reach(thread, call, std::bit_cast<Word>(message.msg_name), message.msg_namelen);
    }
    case SYS_getsockopt:
      if (call.int_arg(1) == SOL_SOCKET && call.int_arg(2) == SO_PEERCRED) show_peer(thread, call);
      break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
