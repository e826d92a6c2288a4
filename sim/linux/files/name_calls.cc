// Calls that create, rename and remove files.
//
// Invariant: the kernel makes the change, and the disk gets its note before any thread runs again.

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <string>

#include "sim/linux/files/file_model.h"
#include "sim/linux/files/linux_fs.h"
#include "sim/linux/files/lower_folders.h"
#include "sim/linux/machine/split_overlay.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

void log_read_only(Program& program, const std::string& path) {
  if (program.host->has_image()) return;  // its user has asked for that
  warn_once(program,
            "cannot change " + path +
                ", which is read-only; use $DATA or $TMPDIR, or name its folder in HOST_FOLDERS");
}

// A new file takes its group from a folder with the setgid bit, which the cache of images lacks.
void copy_up_parent(Mirror& mirror, const std::string& path) {
  if (!mirror.has_layout()) return;
  RealFile folder = find_parent(path);
  mirror.copy_up(folder);
}

RealFile find_for_change(Mirror& mirror, const std::string& path, bool follows_link = false) {
  RealFile file = find_file(path, follows_link);
  mirror.copy_up(file);
  if (mirror.has_inotify) mirror.fill_late(file);  // it may come to a folder with a watch
  return file;
}

// The last step of each change of a name, because the thread may have to wait.
void change_folder(Mirror& mirror, Thread& thread, const std::string& path) {
  RealFile folder = find_parent(path);
  mirror.program.scheduler.count_progress();
  if (!folder.exists()) return;
  mirror.touch(folder);
  if (folder.record->flags & (FS_SYNC_FL | FS_DIRSYNC_FL)) mirror.sync(thread, folder);
}

void report_new(Mirror& mirror, Thread& thread, RealFile& file, const RealFile& folder) {
  static const FileRecord of_machine;
  const FileRecord& above = folder.record != nullptr ? *folder.record : of_machine;
  add_record(file) = {
      .user = thread.settings.user.effective,
      .group = folder.status.st_mode & S_ISGID ? above.group : thread.settings.group.effective,
      .flags = above.flags};
  mirror.report_new(file, folder);
  mirror.touch(file);
  if (file.status.st_nlink > 0) change_folder(mirror, thread, file.path());
}

bool open_file(Mirror& mirror, Thread& thread, const Call& call) {
  const Word flags = call.args[2];
  if ((flags & (O_ACCMODE | O_CREAT | O_TRUNC | O_DIRECT)) == 0 || (flags & O_PATH) != 0)
    return false;
  const std::string path = follow_to_own(thread, locate(mirror.program, thread, call, {0, 1}));
  const bool has_no_name = (flags & O_TMPFILE) == O_TMPFILE;
  RealFile old = find_file(path);
  if (old.exists() && !has_no_name &&
      (!S_ISREG(old.status.st_mode) || old.path().starts_with("/proc/")))
    return false;
  if (!old.exists()) copy_up_parent(mirror, path);
  if ((flags & (O_ACCMODE | O_TRUNC)) != 0 && (flags & O_EXCL) == 0 && !has_no_name)
    mirror.copy_up(old);
  if (flags & O_TRUNC) mirror.report_pages(old);
  const long result = thread.complete(call.with(2, flags & ~Word{O_DIRECT}));
  check_change(mirror.roots(), path, result);
  if (result == -EROFS) log_read_only(mirror.program, thread.read_text(call.args[1]));
  if (result < 0) return true;
  const auto descriptor = static_cast<int>(result);
  RealFile file = find_file(thread.path_of(descriptor));
  if (has_no_name) {
    report_new(mirror, thread, file, old);
  } else if (!old.exists()) {
    report_new(mirror, thread, file, find_parent(file.path()));
  } else if (flags & (O_ACCMODE | O_TRUNC)) {
    mirror.track(file);
    if (flags & O_TRUNC) mirror.report_size(file, 0);
  }
  if (flags & O_DIRECT)
    set_direct(mirror, borrow_file(mirror.program, thread, descriptor), /*is_direct=*/true);
  return true;
}

// For links, directories and named pipes.
void add_name(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  const std::string path = locate(mirror.program, thread, call, where);
  // On a full ext4, an empty file still fits, but a directory needs a block.
  if ((call.number == SYS_mkdir || call.number == SYS_mkdirat) && mirror.free_bytes() == 0)
    mirror.require_space(find_parent(path), find_file(path).exists());
  copy_up_parent(mirror, path);
  const long result = thread.complete(call);
  check_change(mirror.roots(), path, result);
  if (result == -EROFS) log_read_only(mirror.program, thread.read_text(call.args[where.path]));
  if (result != 0) return;
  RealFile file = find_file(path, /*follows_link=*/false);
  if (call.number != SYS_link && call.number != SYS_linkat)
    return report_new(mirror, thread, file, find_parent(path));
  if (const std::uint64_t id = mirror.id_of(file); id != 0)
    mirror.send(file_note::Link{id, mirror.name_on_disk(file).value()});
  mirror.track(file);
  change_folder(mirror, thread, path);
}

void add_link(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& source,
              const PathArgument& target) {
  const std::string from = locate(mirror.program, thread, call, source);
  check_move(mirror.roots(), from, locate(mirror.program, thread, call, target));
  find_for_change(mirror, from,
                  call.number == SYS_linkat && (call.args[4] & AT_SYMLINK_FOLLOW) != 0);
  add_name(mirror, thread, call, target);
}

// The file of a Unix socket stays when its process is killed, and the next bind then fails.
bool bind_to_path(Mirror& mirror, Thread& thread, const Call& call) {
  sockaddr_un address{};
  thread.read(call.args[1], &address,
              std::min<Word>(static_cast<unsigned>(call.args[2]), sizeof address));
  if (address.sun_family != AF_UNIX || address.sun_path[0] == 0) return false;
  const std::string path = absolute_path(
      thread, AT_FDCWD, {address.sun_path, ::strnlen(address.sun_path, sizeof address.sun_path)});
  const Host& host = mirror.host;
  if (find_file(path, /*follows_link=*/false).exists() ||
      !host.models.at(static_cast<std::size_t>(Note::Topic::kSockets))->handle(thread, call))
    return false;
  RealFile file = find_file(path, /*follows_link=*/false);
  if (file.exists()) report_new(mirror, thread, file, find_parent(path));
  return true;
}

void remove_name(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  const RealFile file = find_for_change(mirror, locate(mirror.program, thread, call, where));
  const std::string path = file.path();
  const std::optional<std::string> name = mirror.name_on_disk(file);
  const long result = thread.complete(call);
  check_change(mirror.roots(), path, result);
  if (result != 0) return;
  mirror.hide_lower(file, path);
  if (name) mirror.send(file_note::Remove{*name});
  mirror.release(file);
  change_folder(mirror, thread, path);
}

bool exchanges_names(const Call& call) {
  return call.number == SYS_renameat2 && (call.args[4] & RENAME_EXCHANGE) != 0;
}

void rename_now(Mirror& mirror, Thread& thread, const Call& call, const std::string& from,
                const std::string& to) {
  const RealFile moved = find_for_change(mirror, from);
  const RealFile replaced = find_for_change(mirror, to);
  RealFile old_folder = find_parent(from);
  const std::string old_path = moved.path();
  const std::optional<std::string> old_name = mirror.name_on_disk(moved);
  // The rename may publish what the program has written to a mapping.
  if (mirror.has_observer() && S_ISDIR(moved.status.st_mode)) mirror.report_all_pages();
  if (mirror.has_observer()) mirror.report_pages(moved);
  check_move(mirror.roots(), from, to);
  const long result = thread.complete(call);
  check_change(mirror.roots(), from, result);
  // A rename between two names of one file does nothing.
  if (result != 0 || moved.path() == old_path) return;
  const std::string path = moved.path();
  const auto finish = [&mirror, &thread, path](const file_note::Done&) {
    change_folder(mirror, thread, path);
  };
  mirror.touch(old_folder);
  if (!old_name) return finish({});
  const std::string name = mirror.name_on_disk(moved).value();
  const bool is_exchange = exchanges_names(call);
  mirror.hide_lower(moved, old_path);
  mirror.hide_lower(replaced, path);
  mirror.send(file_note::Rename{*old_name, name, is_exchange});
  if (!is_exchange) mirror.release(replaced);
  for (const std::string& changed : {path, old_path}) {
    if (RealFile file = find_file(changed, /*follows_link=*/false); file.exists())
      mirror.track(file);
  }
  mirror.ask(thread, file_note::Wait{{0, name}, "after-rename"}, finish);
}

void rename_file(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& source,
                 const PathArgument& target) {
  const std::string from = locate(mirror.program, thread, call, source);
  const std::string to = locate(mirror.program, thread, call, target);
  if (make_movable(mirror, thread, from) ||
      (exchanges_names(call) && make_movable(mirror, thread, to)))
    return;
  const auto rename = [&mirror, &thread, call, from, to](const file_note::Done&) {
    rename_now(mirror, thread, call, from, to);
  };
  const std::optional<std::string> name =
      mirror.name_on_disk(find_file(from, /*follows_link=*/false));
  if (!name) return rename({});
  mirror.ask(thread, file_note::Wait{{0, *name}, "before-rename"}, rename);
}

}  // namespace

bool handle_name_call(Mirror& mirror, Thread& thread, const Call& call) {
  const auto& args = call.args;
  const auto open_here = [&](Word flags, Word mode) {
    return open_file(mirror, thread,
                     {SYS_openat, {static_cast<Word>(AT_FDCWD), args[0], flags, mode}});
  };
  switch (call.number) {
    case SYS_open: return open_here(args[1], args[2]);
    case SYS_creat: return open_here(O_WRONLY | O_CREAT | O_TRUNC, args[1]);
    case SYS_openat: return open_file(mirror, thread, call);
    case SYS_bind: return bind_to_path(mirror, thread, call);
    case SYS_mkdir:
    case SYS_mknod: add_name(mirror, thread, call, {.path = 0}); break;
    case SYS_mkdirat:
    case SYS_mknodat: add_name(mirror, thread, call, {0, 1}); break;
    case SYS_link: add_link(mirror, thread, call, {.path = 0}, {.path = 1}); break;
    case SYS_symlink: add_name(mirror, thread, call, {.path = 1}); break;
    case SYS_symlinkat: add_name(mirror, thread, call, {1, 2}); break;
    case SYS_linkat: add_link(mirror, thread, call, {0, 1}, {2, 3}); break;
    case SYS_rmdir:
    case SYS_unlink: remove_name(mirror, thread, call, {.path = 0}); break;
    case SYS_unlinkat: remove_name(mirror, thread, call, {0, 1}); break;
    case SYS_rename: rename_file(mirror, thread, call, {.path = 0}, {.path = 1}); break;
    case SYS_renameat:
    case SYS_renameat2: rename_file(mirror, thread, call, {0, 1}, {2, 3}); break;
    default: return false;
  }
  return true;
}

}  // namespace plumbline::supervisor
