// For LD_PRELOAD: the first six connections that a program accepts are lost, each with another
// error (accept(2)).

#include <dlfcn.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <iterator>

extern "C" int accept(int listener, sockaddr* address, socklen_t* size) {
  constexpr int kErrors[] = {EPERM, ECONNABORTED, ENETDOWN, EPROTO, EHOSTUNREACH, EMFILE};
  using Function = int(int, sockaddr*, socklen_t*);
  static auto* const real = reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, "accept"));
  static unsigned accepted = 0;
  const int connection = real(listener, address, size);
  if (connection < 0 || accepted == std::size(kErrors)) return connection;
  ::close(connection);
  errno = kErrors[accepted++];
  return -1;
}
