#include "real/asio/unix_socket.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>

#include "real/asio/posix_error.h"

namespace plumbline::real {
namespace {

int open_unix_socket() { return ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0); }

// The file of a socket outlives its process.
void remove_if_abandoned(const sockaddr_un& name) {
  struct stat file{};
  if (::lstat(name.sun_path, &file) != 0 || !S_ISSOCK(file.st_mode)) return;
  const int probe = open_unix_socket();
  if (::connect(probe, reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0 &&
      errno == ECONNREFUSED) {
    ::unlink(name.sun_path);
  }
  ::close(probe);
}

}  // namespace

Result<Tcp::acceptor> listen_at_path(boost::asio::io_context& loop, const std::string& path) {
  const std::string what = "listen on the socket " + path;
  sockaddr_un name{.sun_family = AF_UNIX, .sun_path = {}};
  if (path.copy(name.sun_path, sizeof name.sun_path - 1) < path.size())
    return Error{Errc::kInvalid, "cannot " + what + "; use a path of at most 107 bytes"};
  remove_if_abandoned(name);
  const int socket = open_unix_socket();
  if (socket < 0) return stream_error(what, errno);
  Tcp::acceptor acceptor(loop, Tcp::v4(), socket);
  if (::bind(socket, reinterpret_cast<const sockaddr*>(&name), sizeof name) != 0 ||
      ::listen(socket, SOMAXCONN) != 0) {
    return stream_error(what, errno);
  }
  acceptor.non_blocking(true);
  return acceptor;
}

}  // namespace plumbline::real
