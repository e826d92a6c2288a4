#include <fcntl.h>
#include <fmt/format.h>
#include <fnmatch.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <algorithm>
#include <cerrno>
#include <climits>
#include <filesystem>
#include <fstream>
#include <initializer_list>
#include <string_view>

#include "nodes/base/hash.h"
#include "nodes/base/parse_number.h"
#include "sim/linux/protocol/sdk_paths.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/host.h"
#include "sim/linux/supervisor/linux_numbers.h"
#include "sim/linux/supervisor/sdk_image.h"

namespace plumbline::supervisor {
namespace {

struct Path {
  std::string given;
  std::string real;               // with the kernel's ids
  const Thread* owner = nullptr;  // of a folder in /proc
  std::string below_owner = {};
};

bool matches_any(const std::string& path, std::initializer_list<const char*> patterns) {
  return std::any_of(patterns.begin(), patterns.end(), [&](const char* pattern) {
    return ::fnmatch(pattern, path.c_str(), FNM_PATHNAME) == 0;
  });
}

std::filesystem::path link_to_folder(const Thread& thread, int folder) {
  return folder == AT_FDCWD ? fmt::format("/proc/{}/cwd", thread.tid()) : thread.path_of(folder);
}

// A node has the real /sys, which may have fewer processors. The first one stands for each, when
// the node asks whether a path exists.
std::string real_setting(std::string path) {
  constexpr std::string_view kBeforeNumber = "/sys/devices/system/cpu/cpu";
  static_assert(kProcessors <= 10);
  return path.starts_with(kBeforeNumber) ? path.replace(kBeforeNumber.size(), 1, "0") : path;
}

Path translate_path(const Program& program, const Thread& thread, const std::string& given) {
  fail_unless(!is_unknown_setting(given) || is_in_cgroups(program, given), ENOENT);
  if (program.host != nullptr && names_sdk_library(given)) return {given, kSdkLibraryPath};
  if (program.host == nullptr && given.starts_with("/sys/")) return {given, real_setting(given)};
  if (!given.starts_with("/proc/")) return {given, given};
  Path path{given, "/proc"};
  for (const std::string part : std::filesystem::path(given.substr(6))) {
    const bool is_place_of_id = path.real == "/proc" || path.real.ends_with("/task");
    const ThreadId number =
        is_place_of_id ? program.process_named(parse_number<ThreadId>(part).value_or(0)) : 0;
    const ThreadId id = part == "self"          ? thread.process
                        : part == "thread-self" ? thread.id
                                                : number;
    const bool is_own = program.threads.contains(number) || program.real_pids.contains(number);
    fail_unless(is_own || number == 0 || program.host == nullptr, ENOENT);
    path.real += "/" + (is_own ? std::to_string(program.real_id(id)) : part);
    if (!part.empty()) path.below_owner += "/" + part;
    if (!program.threads.contains(id)) continue;
    path.owner = &program.threads.at(id);
    path.below_owner.clear();
  }
  return path;
}

std::optional<std::string> text_of(const Program& program, const Path& path) {
  if (program.host != nullptr && !path.below_owner.empty()) {
    if (auto text = text_of_host_file(*program.host, path.owner, path.below_owner)) return text;
  }
  if (auto text = text_of_cgroup_file(program, path.given)) return text;
  return path.owner != nullptr ? text_of_thread_file(program, *path.owner, path.below_owner)
                               : text_of_machine_file(program, path.given);
}

// The other files of /proc have counters of the real machine.
bool is_steady(const Path& path) {
  if (path.owner != nullptr) {
    return matches_any(path.below_owner, {"", "/cmdline", "/comm", "/coredump_filter", "/cwd",
                                          "/environ", "/exe", "/fd", "/oom_*adj"}) ||
           path.below_owner.starts_with("/fd/");
  }
  return path.given.starts_with("/proc/sys/") || path.given.starts_with("/sys/");
}

// A file that a host cannot open must not seem to exist: DuckDB asks first, and then relies on it.
bool is_hidden(const Program& program, const Path& path) {
  if (program.host == nullptr || !path.given.starts_with("/proc/") || is_steady(path)) return false;
  struct stat file{};
  struct stat proc{};
  return ::lstat(path.real.c_str(), &file) == 0 && S_ISREG(file.st_mode) &&
         ::stat("/proc", &proc) == 0 && file.st_dev == proc.st_dev && !text_of(program, path);
}

Path load_path(const Program& program, const Thread& thread, Word address, int folder = AT_FDCWD) {
  std::string given = thread.read_text(address);
  // lscpu opens /proc and /sys, and then names in them. A host's models know such paths already.
  if (program.host == nullptr && folder != AT_FDCWD && !given.empty()) {
    const std::string whole = absolute_path(thread, folder, given);
    if (whole.starts_with("/sys/") || text_of_machine_file(program, whole)) given = whole;
  }
  Path path = translate_path(program, thread, given);
  // Some kernels lack these files, so another one stands for them.
  const bool may_be_missing = matches_any(path.below_owner, {"/net/*", "/cgroups"});
  if (program.host != nullptr && may_be_missing && text_of(program, path)) path.real = "/proc/stat";
  fail_unless(!is_hidden(program, path), ENOENT);
  return path;
}

void pass_path(Thread& thread, const Call& call, int index, const Path& path) {
  if (path.real != path.given) thread.attempt(call.with(index, pass_text(thread, path.real)));
}

void open_text(Thread& thread, const std::string& text, int flags) {
  const long file = thread.attempt(
      {SYS_memfd_create, {pass_text(thread, "model"), flags & O_CLOEXEC ? MFD_CLOEXEC : 0}});
  if (file >= 0) std::ofstream(thread.path_of(static_cast<int>(file))) << text;
}

bool handle_open(Program& program, Thread& thread, const Call& call, int index) {
  const int folder = index == 0 ? AT_FDCWD : call.int_arg(0);
  const Path path = load_path(program, thread, call.args[index], folder);
  const int flags = call.int_arg(index + 1);
  // Without mounts of its own, a node would list the real processors.
  fail_unless(program.host != nullptr || !(flags & O_DIRECTORY) || (flags & O_PATH) ||
                  !path.given.starts_with("/sys/"),
              EACCES);
  if (flags & (O_ACCMODE | O_CREAT | O_TRUNC)) {
    const bool is_harmless = path.owner != nullptr
                                 ? matches_any(path.below_owner, {"/*", "/fd/*"})
                                 : matches_any(path.given, {"/dev/null", "/dev/zero", "/dev/full",
                                                            "/dev/tty", "/dev/std*", "/dev/fd/*"});
    if (!is_harmless) return false;
  } else if (program.host == nullptr && names_sdk_library(path.given)) {
    open_text(thread, sdk_image(), flags);  // a stub of the machine would drop the records
    return true;
  } else if (const auto text = text_of(program, path)) {
    open_text(thread, *text, flags);
    return true;
  }
  if (path.below_owner == "/task" || path.given == "/proc")
    warn_once(program, refused("open for " + path.given, "it lists the kernel's ids").text);
  // Before its first line, a logger looks for the time zone.
  if (path.given.ends_with("/UTC0") || path.given.ends_with("/zoneinfo.zip"))
    program.scheduler.count_glance();
  if (program.host == nullptr) refuse_named_pipe(thread, folder, path.given);
  pass_path(thread, call, index, path);
  return true;
}

void handle_readlink(const Program& program, Thread& thread, const Call& call, int index) {
  const Path path = load_path(program, thread, call.args[index]);
  std::string target = std::to_string(thread.process);
  if (path.given == "/proc/thread-self") {
    target += fmt::format("/task/{}", thread.id);
  } else if (path.given != "/proc/self") {
    return pass_path(thread, call, index, path);
  }
  target = target.substr(0, call.args[index + 2]);
  thread.write(call.args[index + 1], target);
  thread.answer(std::ssize(target));
}

// The program changes no file, so each event would come from outside the run.
void add_silent_watch(Program& program, Thread& thread, const Call& call) {
  warn_once(program, refused("inotify_add_watch", "the watch reports no events").text);
  thread.attempt(call.with(2, (call.args[2] & ~Word{IN_ALL_EVENTS}) | IN_UNMOUNT));
}

}  // namespace

// The other end of a named pipe may be outside the run, and the open would wait for it in real
// time.
void refuse_named_pipe(const Thread& thread, int folder, const std::string& path) {
  if (path.starts_with("/dev/fd/") || path.starts_with("/dev/std") || path.starts_with("/proc/"))
    return;
  if (std::error_code error; std::filesystem::is_fifo(link_to_folder(thread, folder) / path, error))
    throw refused("open for the named pipe " + path, "use pipe or socketpair");
}

void open_in_proc(Program& program, Thread& thread, const Call& call, int index,
                  const std::string& path) {
  Path found = translate_path(program, thread, path);
  const int flags = call.number == SYS_creat ? O_WRONLY : call.int_arg(index + 1);
  if (call.number != SYS_chdir && (flags & O_ACCMODE) == O_RDONLY) {
    const auto text = path == "/proc/sys/kernel/random/uuid"
                          ? uuid_line(hash_name(program.scheduler.random_bytes(thread.process, 16)))
                          : text_of(program, found);
    if (text) return open_text(thread, *text, flags);
  } else if (call.number != SYS_chdir) {
    fail_unless(!is_in_cgroups(program, path), EROFS);
  }
  if (path == "/proc" || found.below_owner == "/task") {
    found.real = list_ids(program, found.owner);
  } else {
    fail_unless(is_steady(found), ENOENT);
  }
  thread.attempt(call.with(index, pass_text(thread, found.real)));
}

std::string absolute_path(const Thread& thread, int folder, const std::string& path) {
  if (path.starts_with('/')) return path;
  std::error_code error;
  return std::filesystem::read_symlink(link_to_folder(thread, folder), error) / path;
}

std::string real_path_at(const Program& program, const Thread& thread, Word address) {
  return load_path(program, thread, address).real;
}

Word pass_text(const Thread& thread, const std::string& text) {
  fail_unless(text.size() < PATH_MAX, ENAMETOOLONG);
  thread.write(thread.scratch, text + '\0');
  return thread.scratch;
}

bool handle_path_call(Program& program, Thread& thread, const Call& call) {
  const auto look = [&](int index) {
    const int folder = index == 0 ? AT_FDCWD : call.int_arg(0);
    pass_path(thread, call, index, load_path(program, thread, call.args[index], folder));
  };
  switch (call.number) {
    case SYS_open: return handle_open(program, thread, call, 0);
    case SYS_openat: return handle_open(program, thread, call, 1);
    case SYS_readlink: handle_readlink(program, thread, call, 0); break;
    case SYS_readlinkat: handle_readlink(program, thread, call, 1); break;
    case SYS_stat:
    case SYS_lstat:
    case SYS_chdir:
    case SYS_access: look(0); break;
    case SYS_newfstatat:
    case SYS_statx:
    case SYS_faccessat:
    case kFaccessat2: look(1); break;
    case SYS_inotify_add_watch: add_silent_watch(program, thread, call); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
