#include "sim/linux/protocol/keeper_calls.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

#include "nodes/base/little_endian.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor {
namespace {

// One byte, and one descriptor.
struct CallMessage {
  CallMessage() = default;
  CallMessage(const CallMessage&) = delete;
  char* descriptor() const { return reinterpret_cast<char*>(CMSG_DATA(CMSG_FIRSTHDR(&head))); }

  KeeperCall::Purpose purpose{};
  iovec bytes{&purpose, sizeof purpose};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  msghdr head{nullptr, 0, &bytes, 1, control, sizeof control, 0};
};

}  // namespace

Descriptor borrow_socket_of(const KeeperAddress& keeper) {
  const Descriptor process(static_cast<int>(::syscall(kPidfdOpen, keeper.process, 0)));
  Descriptor socket(static_cast<int>(::syscall(kPidfdGetfd, process.get(), keeper.descriptor, 0)));
  struct stat file{};
  if (::fstat(socket.get(), &file) != 0 || file.st_ino != keeper.inode) return Descriptor();
  return socket;
}

Descriptor call_keeper(const Descriptor& socket, KeeperCall::Purpose purpose) {
  int ends[2] = {};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return Descriptor();
  Descriptor own(ends[0]);
  const Descriptor theirs(ends[1]);
  CallMessage message;
  message.purpose = purpose;
  cmsghdr& control = *CMSG_FIRSTHDR(&message.head);
  control.cmsg_len = CMSG_LEN(sizeof(int));
  control.cmsg_level = SOL_SOCKET;
  control.cmsg_type = SCM_RIGHTS;
  store(message.descriptor(), theirs.get());
  if (TEMP_FAILURE_RETRY(::sendmsg(socket.get(), &message.head, MSG_NOSIGNAL)) < 0)
    return Descriptor();
  return own;
}

std::optional<KeeperCall> receive_call(const Descriptor& socket) {
  CallMessage message;
  if (TEMP_FAILURE_RETRY(::recvmsg(socket.get(), &message.head, MSG_CMSG_CLOEXEC)) <= 0)
    return std::nullopt;
  const bool has_connection = message.head.msg_controllen > 0;
  return KeeperCall{message.purpose,
                    Descriptor(has_connection ? load<int>(message.descriptor()) : -1)};
}

}  // namespace plumbline::supervisor
