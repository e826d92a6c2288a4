#include "sim/linux/sockets/socket_end.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <utility>

#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

constexpr sockaddr_un kListenerName{AF_UNIX, "\0plumbline"};  // in the host's network namespace
constexpr int kFlags = MSG_DONTWAIT | MSG_NOSIGNAL;
// The kernel doubles these sizes. Both are fixed, because the default differs between machines.
constexpr int kSmallBuffer = 4096;
constexpr int kLargeBuffer = 100'000;

int checked(int result) {
  if (result >= 0) return result;
  throw cannot_trace(
      fmt::format("no access to its socket: {}; this needs Linux 5.6, and one "
                  "descriptor of `ulimit -Hn` for each socket",
                  std::strerror(errno)));
}

void set_send_buffer(int socket, int size) {
  ::setsockopt(socket, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
}

const sockaddr* listener_name() { return reinterpret_cast<const sockaddr*>(&kListenerName); }

}  // namespace

void SocketEnd::listen() {
  descriptor_ = Descriptor(checked(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)));
  checked(::bind(descriptor_.get(), listener_name(), sizeof kListenerName));
  checked(::listen(descriptor_.get(), 1));
}

void SocketEnd::connect(const SocketEnd& listener, int theirs) {
  checked(::connect(theirs, listener_name(), sizeof kListenerName));
  descriptor_ =
      Descriptor(checked(::accept4(listener.descriptor_.get(), nullptr, nullptr, SOCK_CLOEXEC)));
  set_send_buffer(descriptor_.get(), kLargeBuffer);
  ::send(theirs, "", 1, kFlags);
}

std::size_t SocketEnd::send(std::string_view bytes) const {
  const ssize_t count = ::send(descriptor_.get(), bytes.data(), bytes.size(), kFlags);
  if (count < 0 && errno == EPIPE) return bytes.size();  // the program has shut down its reading
  return std::max(count, 0L);
}

void SocketEnd::finish() const { ::shutdown(descriptor_.get(), SHUT_WR); }

void SocketEnd::plug(int theirs) {
  static constexpr char kFiller[2 * kSmallBuffer] = {};
  if (std::exchange(is_plugged_, true)) return;
  set_send_buffer(theirs, kLargeBuffer);
  ::send(theirs, kFiller, sizeof kFiller, kFlags);
  ::send(theirs, "", 1, kFlags);  // by itself, so that it does not hold the filler's memory
  set_send_buffer(theirs, kSmallBuffer);
}

void SocketEnd::unplug() {
  if (std::exchange(is_plugged_, false))
    discard_bytes(descriptor_.get(), unread_bytes(descriptor_.get()) - 1);
}

void SocketEnd::close() {
  discard_bytes(descriptor_.get(), unread_bytes(descriptor_.get()));
  reset();
}

Borrowed::Borrowed(Program& program, const Thread& thread, int descriptor)
    : descriptor_(borrow_descriptor(program, thread, descriptor)) {
  fail_unless(descriptor_.get() >= 0 || ::access(thread.path_of(descriptor).c_str(), F_OK) == 0,
              EBADF);
  checked(descriptor_.get());
}

bool Borrowed::blocks() const { return (::fcntl(descriptor_.get(), F_GETFL) & O_NONBLOCK) == 0; }

int unread_bytes(int socket) {
  int count = 0;
  ::ioctl(socket, FIONREAD, &count);
  return count;
}

void discard_bytes(int socket, int count) {
  if (count > 0) ::recv(socket, std::string(count, '\0').data(), count, MSG_DONTWAIT);
}

}  // namespace plumbline::supervisor
