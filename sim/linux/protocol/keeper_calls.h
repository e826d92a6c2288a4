#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>

#include "sim/linux/descriptors/descriptor.h"

// How any process of a campaign reaches a *keeper*: a supervisor that has parked its world, or the
// first one, which has none. The keeper's socket has no name, so other users cannot reach it.
namespace plumbline::supervisor {

// Where a process holds the sending end of that socket. The inode tells it from a later file.
struct KeeperAddress {
  pid_t process = 0;  // 0: there is no keeper
  int descriptor = 0;
  std::uint64_t inode = 0;
};

struct KeeperCall {
  enum class Purpose : std::uint8_t {
    kFork,  // a supervisor with a copy of the world answers on the connection
    kCopyCommand,
    kEnd,
  };
  Purpose purpose;
  Descriptor connection;
};

// Not open if the keeper has gone.
Descriptor borrow_socket_of(const KeeperAddress& keeper);
// Returns the caller's end of a new connection. Not open if the keeper has gone.
Descriptor call_keeper(const Descriptor& socket, KeeperCall::Purpose purpose);
// Nothing if no process can call any more.
std::optional<KeeperCall> receive_call(const Descriptor& socket);

}  // namespace plumbline::supervisor
