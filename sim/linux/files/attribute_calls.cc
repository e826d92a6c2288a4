// Changes of modes, owners, times and flags.
//
// Invariant: the kernel checks each call and stores the mode; the record has all the rest.

#include <fcntl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <optional>

#include "sim/linux/files/file_model.h"
#include "sim/linux/files/linux_fs.h"
#include "sim/linux/machine/split_overlay.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/filter.h"

namespace plumbline::supervisor {
namespace {

// Lets the kernel make the call. If it succeeds, returns the file with a record.
std::optional<RealFile> attempt_change(Mirror& mirror, Thread& thread, const Call& call,
                                       const PathArgument& where) {
  RealFile before = find_file(mirror.program, thread, call, where);
  mirror.copy_up(before);
  const long result = thread.complete(call);
  check_change(mirror.roots(), before.handle.path(), result);
  if (result != 0) return std::nullopt;
  RealFile file = find_file(mirror.program, thread, call, where);
  mirror.track(file);
  return file;
}

// The file may become executable, and no call shows what the kernel reads for an exec.
void change_mode(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  if (mirror.host.may_have_late_files)
    mirror.fill_late(find_file(mirror.program, thread, call, where));
  if (const auto file = attempt_change(mirror, thread, call, where))
    mirror.report_attributes(*file);
}

void change_owner(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  const int user = std::max(where.folder, where.path) + 1, group = user + 1;
  const auto file = attempt_change(mirror, thread, call.with(user, ~0U).with(group, ~0U), where);
  if (!file) return;
  if (call.int_arg(user) != -1) file->record->user = call.int_arg(user);
  if (call.int_arg(group) != -1) file->record->group = call.int_arg(group);
  mirror.report_attributes(*file);
}

// Of the call's two times, the second is that of the last change.
void change_time(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  auto file = attempt_change(mirror, thread, call, where);
  if (!file) return;
  const Word times = call.args[where.path + 1];
  const long special = times == 0 ? UTIME_NOW
                       : call.number == SYS_utimensat
                           ? thread.load<timespec>(times + sizeof(timespec)).tv_nsec
                           : 0;
  mirror.program.scheduler.count_progress();
  if (special == UTIME_OMIT) return;
  if (special == UTIME_NOW) return mirror.touch(*file);
  constexpr time_t kSecondsMax = INT64_MAX / kSecond - 1;
  const timespec& time = file->status.st_mtim;
  file->record->modified = std::clamp<time_t>(time.tv_sec, 0, kSecondsMax) * kSecond + time.tv_nsec;
  mirror.report_attributes(*file);
  if (mirror.has_inotify) mirror.program.scheduler.wake({Event::kFiles});
}

bool handle_flags(Mirror& mirror, Thread& thread, const Call& call) {
  constexpr unsigned kFlagsWithModel = FS_SYNC_FL | FS_DIRSYNC_FL | FS_NOATIME_FL | FS_NODUMP_FL;
  const auto request = static_cast<unsigned>(call.args[1]);
  fail_unless(request != FICLONE, EOPNOTSUPP);  // as on ext4
  if (request != FS_IOC_GETFLAGS && request != FS_IOC_SETFLAGS) return false;
  RealFile file = find_file(mirror.program, thread, call, {.folder = 0});
  if (!mirror.is_on_disk(file)) return false;
  mirror.track(file);
  if (request == FS_IOC_GETFLAGS) {
    thread.store(call.args[2], file.record->flags);
  } else {
    const auto flags = thread.load<unsigned>(call.args[2]);
    if (flags & ~kFlagsWithModel) return false;
    file.record->flags = flags;
    mirror.report_attributes(file);
  }
  thread.answer(0);
  return true;
}

// cp and sed first try to copy a mode as an ACL, and then use chmod.
void refuse_extended(Program& program, Thread& thread, const Call& call) {
  fail_unless(!thread.read_text(call.args[1]).starts_with("system.posix_acl"), EOPNOTSUPP);
  fail_and_log(program, thread, EOPNOTSUPP,
               refused(name_of_call(call.number), "files have no extended attributes"));
}

}  // namespace

bool handle_attribute_call(Mirror& mirror, Thread& thread, const Call& call) {
  const auto follows = [&](int flags) { return (call.args[flags] & AT_SYMLINK_NOFOLLOW) == 0; };
  switch (call.number) {
    case SYS_chmod: change_mode(mirror, thread, call, {.path = 0}); break;
    case SYS_fchmod: change_mode(mirror, thread, call, {.folder = 0}); break;
    case SYS_fchmodat: change_mode(mirror, thread, call, {0, 1}); break;
    case SYS_chown: change_owner(mirror, thread, call, {.path = 0}); break;
    case SYS_lchown: change_owner(mirror, thread, call, {.path = 0, .follows_link = false}); break;
    case SYS_fchown: change_owner(mirror, thread, call, {.folder = 0}); break;
    case SYS_fchownat: change_owner(mirror, thread, call, {0, 1, follows(4)}); break;
    case SYS_utime:
    case SYS_utimes: change_time(mirror, thread, call, {.path = 0}); break;
    case SYS_futimesat: change_time(mirror, thread, call, {0, 1}); break;
    case SYS_utimensat: change_time(mirror, thread, call, {0, 1, follows(3)}); break;
    case SYS_ioctl: return handle_flags(mirror, thread, call);
    case SYS_setxattr:
    case SYS_lsetxattr:
    case SYS_fsetxattr: refuse_extended(mirror.program, thread, call); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
