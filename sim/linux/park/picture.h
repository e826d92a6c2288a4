#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/user.h>

#include <array>
#include <csignal>
#include <cstdint>
#include <string>
#include <vector>

#include "sim/linux/park/puppet.h"

// What the kernel holds for some processes, and fork() does not copy, or would share. These are
// plain values, so a note can carry them.
namespace plumbline::supervisor::park {

// Names a set of namespaces: those of a node that is up, with 0 those that all hosts begin with,
// and with -N those that the node N keeps until it loses power.
using HostId = std::int64_t;

struct Lock {
  enum class Kind : std::uint8_t { kOfProcess, kOfOpenFile, kFlock };
  Kind kind = Kind::kFlock;
  bool is_exclusive = false;
  off_t start = 0;
  off_t length = 0;  // 0: to the end
};

struct EpollItem {
  int number = 0;
  std::uint32_t events = 0;
  std::uint64_t data = 0;
};

struct SocketOption {
  int name = 0;
  std::string value = {};
};

struct SocketPicture {
  enum class State : std::uint8_t { kUnconnected, kListening, kConnected };
  State state = State::kUnconnected;
  int type = 0;
  int shutdown = 0;  // 1: reading, 2: writing
  int backlog = 0;
  ino_t peer = 0;          // 0 if that end is closed
  pid_t peer_process = 0;  // of SO_PEERCRED; a listener has its own
  // As sun_path has them.
  std::string name = {};
  std::string peer_name = {};
  std::vector<std::size_t> pieces = {};  // the sizes of the writes of its unread bytes
  std::vector<SocketOption> options = {};
};

// What an open() has made, and dup() and fork() share.
struct FilePicture {
  enum class Kind : std::uint8_t { kNamed, kNameless, kPipe, kSocket, kEventfd, kSignalfd, kEpoll };
  Kind kind = Kind::kNamed;
  HostId host = 0;
  struct stat status = {};
  int flags = 0;
  int tags = 0;           // see OpenTag
  pid_t owner = 0;        // gets SIGIO
  short ready = 0;        // what poll() reports
  std::string path = {};  // of a socket: the folder in which its name begins
  // The position in a file, the size of a pipe, the count of an eventfd, or the mask of a signalfd.
  std::uint64_t value = 0;
  bool is_semaphore = false;
  std::string bytes = {};  // unread
  std::vector<Lock> locks = {};
  SocketPicture socket = {};
  // Of an epoll: the items that its next wait will not look at, and then the others in that order.
  std::vector<EpollItem> items = {};
  std::size_t idle_items = 0;
};

// A descriptor.
struct Slot {
  int number = 0;
  std::size_t file = 0;  // in Picture::files
  bool closes_at_exec = false;
  // This process adds the items of the epoll, or lets the socket listen.
  bool is_owner = false;
  std::vector<Lock> locks = {};
};

struct ChangedPage {
  Word address = 0;
  std::string bytes = {};
};

// A mapping that the copy of its process must not inherit as it is.
struct MappingPicture {
  enum class Source : std::uint8_t { kInherited, kNamed, kNameless, kSegment };
  Source source = Source::kInherited;
  Word start = 0;
  Word size = 0;
  Word offset = 0;
  int protection = 0;
  bool is_shared = false;
  bool may_write = false;
  bool is_left_out_by_fork = false;
  bool is_wiped_by_fork = false;
  bool is_left_out_of_core = false;
  std::string path = {};
  dev_t device = 0;
  ino_t inode = 0;                      // or the id of the segment
  std::vector<ChangedPage> pages = {};  // of a private mapping
};

using SignalInfo = std::array<char, sizeof(siginfo_t)>;

struct ThreadPicture {
  pid_t tid = 0;
  user_regs_struct registers = {};
  bool is_at_filter = false;
  std::string vector_registers = {};
  std::string name = {};
  Word blocked = 0;
  Word blocked_in_call = 0;
  std::vector<SignalInfo> signals = {};
  std::string signal_stack = {};  // a stack_t
  Word robust_list = 0;
  Word robust_list_size = 0;
  Word clear_at_exit = 0;
};

struct ProcessPicture {
  HostId host = 0;
  Workplace place = {};
  std::string folder = {};
  std::vector<ThreadPicture> threads = {};  // the first one has the id of the process
  std::vector<SignalInfo> signals = {};
  std::vector<Slot> slots = {};  // in the order of their numbers
  std::vector<MappingPicture> mappings = {};
};

struct Picture {
  pid_t supervisor = 0;
  std::vector<FilePicture> files = {};
  std::vector<ProcessPicture> processes = {};
  std::vector<Slot> slots = {};  // of the supervisor
};

}  // namespace plumbline::supervisor::park
