#include "real/plumbd/supervisor.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "real/plumbd/log_line.h"

namespace plumbline::process {
namespace {

std::string notify_socket() {
  const char* const path = std::getenv("NOTIFY_SOCKET");
  return path == nullptr ? "" : path;
}

// The protocol of sd_notify(3) is one datagram, and systemd keeps it stable for programs that do
// not link its library. Returns the number of an error, or 0.
int send_state(const std::string& path, const std::string& state) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return ENAMETOOLONG;
  path.copy(address.sun_path, path.size());
  if (path.front() == '@') address.sun_path[0] = '\0';  // an abstract name
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return errno;
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  const ssize_t sent = ::sendto(fd, state.data(), state.size(), MSG_NOSIGNAL,
                                reinterpret_cast<const sockaddr*>(&address), size);
  const int error = sent < 0 ? errno : 0;
  ::close(fd);
  return error;
}

void notify_supervisor(const std::string& state) {
  const std::string path = notify_socket();
  const int error = path.empty() ? 0 : send_state(path, state);
  if (error == 0) return;
  log_line("warning", "cannot notify the service manager at NOTIFY_SOCKET=" + path + ": " +
                          std::strerror(error));
}

}  // namespace

bool is_supervised() { return !notify_socket().empty(); }

void announce_ready(NodeId self, const std::string& addresses) {
  const std::string text = "node " + std::to_string(self.value) + " serves clients on " + addresses;
  print_to_output("ready: " + text);
  notify_supervisor("READY=1\nSTATUS=" + text);
}

void announce_stopping() { notify_supervisor("STOPPING=1"); }

void announce_waiting(const std::string& why) { notify_supervisor("READY=1\nSTATUS=" + why); }

}  // namespace plumbline::process
