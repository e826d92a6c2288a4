#include <fcntl.h>
#include <sys/syscall.h>

#include <cerrno>
#include <filesystem>
#include <optional>
#include <string>

#include "sim/supervisor/traced/calls.h"
#include "sim/supervisor/traced/file_model.h"
#include "sim/supervisor/traced/linux_fs.h"

namespace plumbline::programs::supervisor {
namespace {

RealFile find_parent(std::string path) {
  while (path.ends_with('/')) path.pop_back();
  return find_file(std::filesystem::path(path).parent_path());
}

void log_read_only(Program& program, const std::string& path) {
  warn_once(program,
            "cannot change " + path +
                ", which is read-only; use $DATA or $TMPDIR, or name its folder in HOST_FOLDERS");
}

// In HOST_FOLDERS, the disk has only what the host has added or changed.
void log_if_of_machine(Program& program, const RealFile& file, const std::string& path) {
  if (file.record == nullptr && S_ISREG(file.status.st_mode))
    warn_once(program, path + " belongs to the machine, and returns when the host starts again");
}

// The last step of each change of a name, because the thread may have to wait.
void change_folder(Mirror& mirror, Thread& thread, const std::string& path) {
  RealFile folder = find_parent(path);
  if (!folder.exists()) return;
  mirror.touch(folder);
  if (folder.record->flags & (FS_SYNC_FL | FS_DIRSYNC_FL)) mirror.sync(thread, folder);
}

void report_new(Mirror& mirror, Thread& thread, RealFile& file) {
  const std::string path = file.path();
  const RealFile folder = find_parent(path);
  const FileRecord above = folder.record != nullptr ? *folder.record : FileRecord{};
  add_record(file) = {
      .user = thread.settings.user.effective,
      .group = folder.status.st_mode & S_ISGID ? above.group : thread.settings.group.effective,
      .flags = above.flags};
  mirror.track(file);
  mirror.touch(file);
  change_folder(mirror, thread, path);
}

bool open_file(Mirror& mirror, Thread& thread, const Call& call) {
  const Word flags = call.args[2];
  if ((flags & (O_ACCMODE | O_CREAT | O_TRUNC | O_DIRECT)) == 0 || (flags & O_PATH) != 0)
    return false;
  const std::string path = locate(mirror.program, thread, call, {0, 1});
  const bool has_no_name = (flags & O_TMPFILE) == O_TMPFILE;
  const RealFile old = find_file(path);
  if (old.exists() && !has_no_name &&
      (!S_ISREG(old.status.st_mode) || old.path().starts_with("/proc/")))
    return false;
  // Before Linux 6.6, a file in memory refuses O_DIRECT. The flag makes nothing durable.
  const long descriptor = thread.complete(call.with(2, flags & ~Word{O_DIRECT}));
  if (descriptor == -EROFS) log_read_only(mirror.program, thread.read_text(call.args[1]));
  if (descriptor < 0) return true;
  RealFile file = find_file(thread.path_of(static_cast<int>(descriptor)));
  if (!old.exists() || has_no_name) {
    report_new(mirror, thread, file);
  } else if (flags & (O_ACCMODE | O_TRUNC)) {
    mirror.track(file);
    if ((flags & O_TRUNC) == 0) return true;
    mirror.report_size(file, 0);
    mirror.free_after(file, 0);
  }
  return true;
}

// For links, directories and named pipes.
void add_name(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  const std::string path = locate(mirror.program, thread, call, where);
  // On a full ext4, an empty file still fits, but a directory needs a block.
  if ((call.number == SYS_mkdir || call.number == SYS_mkdirat) && mirror.free_bytes() == 0)
    mirror.require_space(find_parent(path), find_file(path).exists());
  const long result = thread.complete(call);
  if (result == -EROFS) log_read_only(mirror.program, thread.read_text(call.args[where.path]));
  if (result != 0) return;
  RealFile file = find_file(path, /*follows_link=*/false);
  if (call.number != SYS_link && call.number != SYS_linkat) return report_new(mirror, thread, file);
  if (const std::uint64_t id = mirror.id_of(file); id != 0)
    mirror.host.notes.push_back(file_note(FileVerb::kLink, id, mirror.name_on_disk(file).value()));
  mirror.track(file);
  change_folder(mirror, thread, path);
}

void remove_name(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& where) {
  const RealFile file =
      find_file(locate(mirror.program, thread, call, where), /*follows_link=*/false);
  const std::string path = file.path();
  const std::optional<std::string> name = mirror.name_on_disk(file);
  if (thread.complete(call) != 0) return;
  if (name) mirror.host.notes.push_back(file_note(FileVerb::kRemove, 0, *name));
  if (name) log_if_of_machine(mirror.program, file, path);
  mirror.release(file);
  change_folder(mirror, thread, path);
}

void rename_now(Mirror& mirror, Thread& thread, const Call& call, const std::string& from,
                const std::string& to) {
  const RealFile moved = find_file(from, /*follows_link=*/false);
  const RealFile replaced = find_file(to, /*follows_link=*/false);
  RealFile old_folder = find_parent(from);
  const std::string old_path = moved.path();
  const std::optional<std::string> old_name = mirror.name_on_disk(moved);
  // A rename between two names of one file does nothing.
  if (thread.complete(call) != 0 || moved.path() == old_path) return;
  const std::string path = moved.path();
  const auto finish = [&mirror, &thread, path] { change_folder(mirror, thread, path); };
  mirror.touch(old_folder);
  if (!old_name) return finish();
  const std::string name = mirror.name_on_disk(moved).value();
  mirror.host.notes.push_back(file_note(FileVerb::kRename, 0, *old_name, 0, 0, name));
  log_if_of_machine(mirror.program, moved, old_path);
  mirror.release(replaced);
  RealFile file = find_file(path, /*follows_link=*/false);
  mirror.track(file);
  mirror.ask(thread, file_note(FileVerb::kAfterRename, 0, name), finish);
}

void rename_file(Mirror& mirror, Thread& thread, const Call& call, const PathArgument& source,
                 const PathArgument& target) {
  const std::string from = locate(mirror.program, thread, call, source);
  const std::string to = locate(mirror.program, thread, call, target);
  const auto rename = [&mirror, &thread, call, from, to] {
    rename_now(mirror, thread, call, from, to);
  };
  const std::optional<std::string> name =
      mirror.name_on_disk(find_file(from, /*follows_link=*/false));
  if (!name) return rename();
  if (call.number == SYS_renameat2 && (call.args[4] & RENAME_EXCHANGE) != 0)
    return fail_and_log(mirror.program, thread, EINVAL,
                        refused("renameat2 with RENAME_EXCHANGE", "it fails as on NFS"));
  mirror.ask(thread, file_note(FileVerb::kBeforeRename, 0, *name), rename);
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
    case SYS_mkdir:
    case SYS_mknod: add_name(mirror, thread, call, {.path = 0}); break;
    case SYS_mkdirat:
    case SYS_mknodat: add_name(mirror, thread, call, {0, 1}); break;
    case SYS_link:
    case SYS_symlink: add_name(mirror, thread, call, {.path = 1}); break;
    case SYS_symlinkat: add_name(mirror, thread, call, {1, 2}); break;
    case SYS_linkat: add_name(mirror, thread, call, {2, 3}); break;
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

}  // namespace plumbline::programs::supervisor
