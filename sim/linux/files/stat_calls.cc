// stat and statfs.
//
// Invariant: no number that a program sees of a file depends on the machine's kernel, unless the
// file is the machine's own. A file on the disk keeps its device and its inode number at each
// start.

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <optional>
#include <string>

#include "sim/linux/files/file_model.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/linux_numbers.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor {
namespace {

constexpr dev_t kProcDevice = 1;

// A file of the machine keeps its time, because Python compares it with that in the compiled file.
struct stat show_file(ShownNumbers& shown, struct stat file) {
  const FileRecord* const found = find_record(file);
  static const FileRecord of_machine;
  const FileRecord& record = found != nullptr ? *found : of_machine;
  const bool is_on_disk = record.number != 0;
  const dev_t device = shown.device_of(is_on_disk ? record.device : file.st_dev);
  file.st_ino = is_on_disk ? record.number : shown.inode_of(file);
  file.st_dev = device;
  const bool is_virtual = file.st_dev <= shown.last_virtual_device;
  if (found != nullptr || is_virtual || file.st_nlink == 0 || !S_ISREG(file.st_mode))
    file.st_mtim = {record.modified / kSecond, record.modified % kSecond};
  file.st_atim = file.st_ctim = file.st_mtim;
  file.st_uid = record.user;
  file.st_gid = record.group;
  if (S_ISDIR(file.st_mode)) file.st_size = kBlockBytes;
  if (S_ISDIR(file.st_mode) && found == nullptr) file.st_nlink = 1;  // which means "not counted"
  file.st_blksize = kBlockBytes;
  const bool has_blocks = is_on_disk && S_ISREG(file.st_mode);
  file.st_blocks = (has_blocks ? static_cast<off_t>(boost::icl::length(record.blocks))
                               : round_to_blocks(file.st_size)) /
                   512;
  return file;
}

struct stat show_lower(ShownNumbers& shown, struct stat file, const LowerFile& lower) {
  file.st_dev = shown.device_of(lower.device);
  file.st_ino = lower.number;
  file.st_mode = lower.mode;
  file.st_uid = lower.user;
  file.st_gid = lower.group;
  file.st_mtim = {lower.modified_ns / kSecond, lower.modified_ns % kSecond};
  file.st_atim = file.st_ctim = file.st_mtim;
  if (S_ISDIR(file.st_mode)) file.st_size = kBlockBytes;
  if (S_ISDIR(file.st_mode)) file.st_nlink = 1;
  file.st_blksize = kBlockBytes;
  file.st_blocks = round_to_blocks(file.st_size) / 512;
  return file;
}

// The supervisor has found `real_path`, so its own folder stands for that of the thread.
struct stat with_owner_in_proc(const Program& program, const Thread& thread,
                               const std::string& real_path, struct stat file) {
  pid_t real = 0;
  if (std::sscanf(real_path.c_str(), "/proc/%d", &real) != 1) return file;
  const auto owner = program.threads.find(real == ::getpid() ? thread.id : program.id_of(real));
  if (owner == program.threads.end()) return file;
  file.st_uid = owner->second.settings.user.effective;
  file.st_gid = owner->second.settings.group.effective;
  return file;
}

// Saves the stop of an attempt: the supervisor has the thread's root and rights. Returns nothing if
// the path has a symbolic link, which may lead through /proc/self, or for a rare error.
std::optional<struct stat> stat_in_place_of(Thread& thread, int folder, const std::string& path,
                                            Word flags) {
  if (path.empty() || (flags & ~Word{AT_SYMLINK_NOFOLLOW | AT_NO_AUTOMOUNT | AT_EMPTY_PATH}) != 0)
    return std::nullopt;
  const Descriptor start(
      path.starts_with('/') ? -1
                            : ::open((folder == AT_FDCWD ? fmt::format("/proc/{}/cwd", thread.tid())
                                                         : thread.path_of(folder))
                                         .c_str(),
                                     O_PATH | O_CLOEXEC | O_DIRECTORY));
  const Word follow = (flags & AT_SYMLINK_NOFOLLOW) != 0 ? O_NOFOLLOW : 0;
  const Word how[] = {O_PATH | O_CLOEXEC | follow, /*mode=*/0, kResolveNoSymlinks};
  const Descriptor found(
      static_cast<int>(::syscall(kOpenat2, start.get(), path.c_str(), how, sizeof how)));
  struct stat file{};
  if (found.get() < 0 ? errno != ENOENT : ::fstat(found.get(), &file) != 0) return std::nullopt;
  thread.answer(0);
  fail_unless(found.get() >= 0, ENOENT);
  return file;
}

// The arguments are those of fstatat.
struct stat stat_real(Program& program, Thread& thread, int folder, Word address, Word flags) {
  const bool may_be_empty = (flags & AT_EMPTY_PATH) != 0;
  const std::string path =
      may_be_empty && address == 0 ? "" : real_path_at(program, thread, address);
  if (struct stat file{}; may_be_empty && path.empty() && folder != AT_FDCWD) {
    program.scheduler.count_glance();
    fail_unless(::stat(thread.path_of(folder).c_str(), &file) == 0, EBADF);
    return file;
  }
  if (const auto file = stat_in_place_of(thread, folder, path, flags)) return *file;
  const long result =
      thread.attempt({SYS_newfstatat,
                      {static_cast<Word>(folder), pass_text(thread, path), thread.scratch, flags}});
  fail_unless(result == 0, static_cast<int>(-result));
  return thread.load<struct stat>(thread.scratch);
}

struct statx extend(const struct stat& file) {
  struct statx all{};
  all.stx_mask = STATX_BASIC_STATS;
  all.stx_blksize = kBlockBytes;
  all.stx_nlink = static_cast<unsigned>(file.st_nlink);
  all.stx_uid = file.st_uid;
  all.stx_gid = file.st_gid;
  all.stx_mode = static_cast<std::uint16_t>(file.st_mode);
  all.stx_ino = file.st_ino;
  all.stx_size = file.st_size;
  all.stx_blocks = file.st_blocks;
  all.stx_mtime.tv_sec = file.st_mtim.tv_sec;
  all.stx_mtime.tv_nsec = static_cast<unsigned>(file.st_mtim.tv_nsec);
  all.stx_atime = all.stx_ctime = all.stx_mtime;
  all.stx_rdev_major = major(file.st_rdev);
  all.stx_rdev_minor = minor(file.st_rdev);
  all.stx_dev_major = major(file.st_dev);
  all.stx_dev_minor = minor(file.st_dev);
  return all;
}

// Each file system but the disk is half full.
void show_space(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  constexpr std::int64_t kOtherBytes = std::int64_t{64} << 30;
  if (thread.attempt(call) != 0) return;
  const RealFile file = find_file(mirror.program, thread, call, where);
  const bool is_disk = mirror.is_on_disk(file);
  auto space = thread.load<struct statfs>(call.args[1]);
  const bool is_in_memory = space.f_type == TMPFS_MAGIC || space.f_blocks == 0;
  if (is_disk || !is_in_memory) space.f_type = EXT4_SUPER_MAGIC;
  if (is_in_cgroups(mirror.program, file.path())) space.f_type = CGROUP2_SUPER_MAGIC;
  const bool has_own_size = mirror.roots().is_in(DiskRoot::Kind::kMemory, file.path());
  const auto bytes =
      has_own_size ? static_cast<std::int64_t>(space.f_blocks * space.f_bsize) : kOtherBytes;
  space.f_bsize = space.f_frsize = kBlockBytes;
  space.f_blocks = (is_disk ? mirror.space.capacity : bytes) / kBlockBytes;
  space.f_bfree = space.f_bavail = (is_disk ? mirror.free_bytes() : bytes / 2) / kBlockBytes;
  space.f_files = kOtherBytes / kBlockBytes;
  space.f_ffree = space.f_files / 2;
  space.f_fsid = {};
  thread.store(call.args[1], space);
}

}  // namespace

dev_t ShownNumbers::device_of(dev_t real) {
  dev_t& number = devices[real];
  if (number == 0) number = ++last_device;
  return number;
}

ino_t ShownNumbers::inode_of(const struct stat& real) {
  constexpr ino_t kFirstInMemory = ino_t{1} << 40;
  const auto number_in = [&](std::map<FileKey, ino_t>& known, ino_t& last) {
    ino_t& number = known[key_of(real)];
    if (number == 0) number = ++last;
    return number;
  };
  const dev_t device = device_of(real.st_dev);
  if (!of_run.contains(real.st_dev)) {
    const bool is_unnamed = S_ISFIFO(real.st_mode) || S_ISSOCK(real.st_mode) || real.st_nlink == 0;
    return device == kProcDevice || is_unnamed ? number_in(inodes, last_inode) : real.st_ino;
  }
  if (real.st_ino >= Renumbering::kOwnInodeMax) return real.st_ino % Renumbering::kOwnInodeMax;
  return kFirstInMemory + (device <= last_virtual_device
                               ? number_in(kernel.inodes, kernel.last_inode)
                               : number_in(inodes, last_inode));
}

void ShownNumbers::follow_fork(const Renumbering& numbers) {
  change_keys(devices, std::bind_front(&Renumbering::device, &numbers));
  change_keys(of_run, std::bind_front(&Renumbering::device, &numbers));
  change_keys(inodes, std::bind_front(&Renumbering::file, &numbers));
}

ShownNumbers::ShownNumbers(const Mirror& mirror) : kernel(mirror.host.kernel) {
  const Host& host = mirror.host;
  for (const char* path : {"/proc", "/sys", "/dev", "/dev/shm", "/run", "/etc/hosts", kHostsFolder})
    device_of(find_file(path).status.st_dev);
  for (std::int64_t node = 1; node <= host.servers; ++node)
    device_of(find_file(folder_of_host(node)).status.st_dev);
  last_virtual_device = last_device;
  // Each start mounts these anew, and they must keep their numbers.
  for (const auto& [path, root] : mirror.roots().all) {
    const dev_t number = device_of(root.device != 0 ? root.device : find_file(path).status.st_dev);
    for (const dev_t part : root.devices_of_parts) devices[part] = number;
  }
  for (const auto& [real, number] : devices) {
    if (number != kProcDevice && number <= last_virtual_device) of_run.insert(real);
  }
  for (const auto& [path, root] : mirror.roots().all) {
    if (root.can_change)
      of_run.insert(
          find_file(path.substr(0, std::max<std::size_t>(path.size() - 1, 1))).status.st_dev);
    of_run.insert_range(root.devices_of_parts);
  }
  for (const std::string& folder : temporary_folders()) {
    if (!host.is_server()) of_run.insert(find_file(folder).status.st_dev);
  }
}

struct stat show_status(const Mirror& mirror, ShownNumbers& shown, const RealFile& file) {
  const auto lower = mirror.has_layout() && file.record == nullptr
                         ? mirror.roots().lower_file(file.path(), file.status)
                         : std::nullopt;
  return lower ? show_lower(shown, file.status, *lower) : show_file(shown, file.status);
}

bool handle_stat_call(Mirror& mirror, ShownNumbers& shown, Thread& thread, const Call& call) {
  const auto& args = call.args;
  const auto look = [&](int folder, Word path, Word flags) {
    const struct stat real = stat_real(mirror.program, thread, folder, path, flags);
    const auto find = [&] {
      return find_file(mirror.program, thread, {SYS_newfstatat, {static_cast<Word>(folder), path}},
                       {0, 1, path == 0 || (flags & AT_SYMLINK_NOFOLLOW) == 0});
    };
    if (shown.devices.contains(real.st_dev) && shown.devices.at(real.st_dev) == kProcDevice)
      return with_owner_in_proc(mirror.program, thread, find().path(), show_file(shown, real));
    if (!mirror.has_layout() || find_record(real) != nullptr) return show_file(shown, real);
    const RealFile file = find();
    return key_of(file.status) == key_of(real) ? show_status(mirror, shown, file)
                                               : show_file(shown, real);
  };
  const auto answer = [&](Word address, const auto& file) {
    thread.store(address, file);
    thread.answer(address == 0 ? -EFAULT : 0);
  };
  switch (call.number) {
    case SYS_stat: answer(args[1], look(AT_FDCWD, args[0], 0)); break;
    case SYS_lstat: answer(args[1], look(AT_FDCWD, args[0], AT_SYMLINK_NOFOLLOW)); break;
    case SYS_fstat: answer(args[1], look(call.int_arg(0), 0, AT_EMPTY_PATH)); break;
    case SYS_newfstatat: answer(args[2], look(call.int_arg(0), args[1], args[3])); break;
    case SYS_statx:
      answer(args[4], extend(look(call.int_arg(0), args[1], args[2] & ~AT_STATX_SYNC_TYPE)));
      break;
    case SYS_statfs: show_space(mirror, thread, call, {.path = 0}); break;
    case SYS_fstatfs: show_space(mirror, thread, call, {.folder = 0}); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
