#include "sim/linux/supervisor/first_use.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <filesystem>

#include "sim/linux/protocol/host_protocol.h"
#include "sim/linux/supervisor/call_table.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

constexpr Event kReleased{Event::kNote, static_cast<int>(Note::Topic::kProcesses)};

bool is_at_or_below(const std::string& path, const std::string& folder) {
  return (path + "/").starts_with(folder.ends_with('/') ? folder : folder + "/");
}

}  // namespace

// Each shell asks about its working directory.
bool FirstUse::is_in_folders(const Thread& thread, const std::string& path, bool only_asks) const {
  std::error_code error;
  const std::string real = std::filesystem::weakly_canonical(path, error);
  const auto has_it = [&](const std::string& folder) { return is_at_or_below(real, folder); };
  return std::ranges::any_of(folders_, has_it) &&
         !(only_asks && is_at_or_below(absolute_path(thread, AT_FDCWD, ""), real));
}

bool FirstUse::is_use(const Program& program, const Thread& thread, const Call& call) const {
  const auto is_input = [&](int index) {
    return program.streams.kind_of(thread.tid(), call.int_arg(index)) == FileKind::kStdin;
  };
  switch (call.number) {
    case SYS_read:
    case SYS_readv:
    case SYS_splice:
    case SYS_tee: return is_input(0);
    case SYS_ioctl: return call.int_arg(1) == FIONREAD && is_input(0);
    case SYS_socket: return call.int_arg(0) != AF_UNIX;
    case SYS_bind:
    case SYS_fsync:
    case SYS_sync:
    case SYS_syncfs: return true;
    case SYS_pause:
    case SYS_rt_sigsuspend:
    case SYS_rt_sigtimedwait: return false;
    default: break;
  }
  const CallRow& row = row_of(call.number);
  if (std::ranges::contains(row.on_host.handlers(), Handler::kPolls)) return true;
  const int index = row.path_index();
  if (index < 0 || call.args[index] == 0) return false;
  const Argument use = row.arguments[index];
  const bool only_looks = call.number == SYS_chdir || call.number == SYS_statfs;
  if (use == Argument::kPath && !only_looks) return true;
  const std::string given = thread.read_text(call.args[index]);
  if (given.empty()) return false;
  const bool is_open = use == Argument::kOpened;
  if (is_open && (call.args[index + 1] & (O_ACCMODE | O_CREAT | O_TRUNC)) != 0)
    return given != "/dev/null" && given != "/dev/tty";
  const std::string path = absolute_path(thread, index == 0 ? AT_FDCWD : call.int_arg(0), given);
  return is_in_folders(thread, path, use == Argument::kAsked || call.number == SYS_chdir);
}

bool FirstUse::hold(Program& program, Thread& thread, const Call& call) {
  if (!is_use(program, thread, call)) return false;
  thread.attempt({SYS_getpid});
  thread.repeat();
  program.scheduler.wait(kReleased);
  return holds_thread_ = true;
}

bool FirstUse::take_calm(const Program& program) {
  const auto is_calm = [&](const auto& one) {
    return !one.second.on_wake || program.scheduler.is_waiting(one.first);
  };
  return holds_thread_ && std::ranges::all_of(program.threads, is_calm) &&
         !std::exchange(has_reported_, true);
}

void FirstUse::release(Program& program) { program.scheduler.wake(kReleased); }

}  // namespace plumbline::supervisor
