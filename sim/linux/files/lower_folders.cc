#include "sim/linux/files/lower_folders.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <set>

#include "nodes/base/parse_number.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/inputs.h"

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

using ReplacedFolders = std::map<FileKey, std::string>;  // the path of each former folder

std::set<fs::path> paths_in(const fs::path& folder) {
  std::error_code gone;
  return {fs::directory_iterator(folder, gone), {}};
}

// Returns false if the tree has a mount, or a file of the machine that the host cannot change.
bool copy_tree_up(Mirror& mirror, const std::string& path) {
  if (mirror.roots().all.contains(path + "/")) return false;
  RealFile file = find_file(path, /*follows_link=*/false);
  const bool is_folder = S_ISDIR(file.status.st_mode);
  if (!mirror.roots().shows_lower(path)) return true;
  if (is_folder && ::chmod(path.c_str(), file.status.st_mode & ALLPERMS) != 0) return false;
  mirror.copy_up(file);
  if (file.record == nullptr) return false;
  note_input(mirror.program, path, is_folder);
  mirror.hide_lower(file, path);
  return !is_folder || std::ranges::all_of(paths_in(path), [&](const fs::path& inner) {
    return copy_tree_up(mirror, inner);
  });
}

// `to` is empty. It takes the names and the record of `from`, which is then removed.
void move_names(const fs::path& from, const fs::path& to, ReplacedFolders& replaced) {
  const auto check = [&](bool is_done) { require_of_machine(is_done, "move " + from.string()); };
  for (const fs::path& inner : paths_in(from)) {
    const fs::path moved = to / inner.filename();
    if (::rename(inner.c_str(), moved.c_str()) == 0) continue;
    check(errno == EXDEV && ::mkdir(moved.c_str(), S_IRWXU) == 0);
    move_names(inner, moved, replaced);
  }
  const RealFile old = find_file(from);
  RealFile made = find_file(to);
  check(::chmod(to.c_str(), old.status.st_mode & ALLPERMS) == 0 && ::rmdir(from.c_str()) == 0);
  add_record(made) = *old.record;
  remove_record(old.status);
  replaced[key_of(old.status)] = from;
}

void reopen_folder(Program& program, Thread& thread, int descriptor, const std::string& path) {
  const RealFile old(borrow_descriptor(program, thread, descriptor));
  const auto number = static_cast<Word>(descriptor);
  const Word flags = ::fcntl(old.handle.get(), F_GETFL);
  const Word closes = thread.attempt_next({SYS_fcntl, {number, F_GETFD}}) != 0 ? O_CLOEXEC : 0;
  const Word opened = thread.attempt_next({SYS_open, {pass_text(thread, path), flags}});
  thread.attempt_next({SYS_lseek, {opened, static_cast<Word>(position_of(old)), SEEK_SET}});
  thread.attempt_next({SYS_dup3, {opened, number, closes}});
  thread.attempt_next({SYS_close, {opened}});
}

// Only the running thread can make calls for the supervisor.
void follow_folders(Program& program, Thread& thread, const ReplacedFolders& replaced) {
  thread.attempt({SYS_getpid});
  for (const auto& [id, other] : program.threads) {
    if (id != (other.process == thread.process ? thread.id : other.process)) continue;
    std::set<fs::path> links = paths_in(fmt::format("/proc/{}/fd", other.tid()));
    links.insert(fmt::format("/proc/{}/cwd", other.tid()));
    for (const fs::path& link : links) {
      const auto found = replaced.find(key_of(find_file(link).status));
      if (found == replaced.end()) continue;
      const std::string& path = found->second;
      if (&other != &thread) {
        warn_once(program, path +
                               " has moved, and is now empty for another process that has it "
                               "open or works in it; Linux would let that process follow");
      } else if (const auto descriptor = parse_number<int>(link.filename().string())) {
        reopen_folder(program, thread, *descriptor, path);
      } else {
        thread.attempt_next({SYS_chdir, {pass_text(thread, path)}});
      }
    }
  }
  thread.repeat();
}

}  // namespace

bool make_movable(Mirror& mirror, Thread& thread, const std::string& given) {
  const DiskRoots& roots = mirror.roots();
  if (!mirror.has_layout()) return false;
  const RealFile folder = find_file(given, /*follows_link=*/false);
  if (!S_ISDIR(folder.status.st_mode)) return false;
  const std::string path = folder.path();
  if (!roots.is_of_layout(path) || roots.find(path) == roots.find("/") || !roots.shows_lower(path))
    return false;
  // Before Linux 6.6, an overlay in memory cannot rename a new folder there either.
  const std::string spare = fs::path(path).replace_filename(".plumbline"), trial = spare + "-trial";
  if (::mkdir(trial.c_str(), S_IRWXU) != 0) return false;
  const bool can_move = ::rename(trial.c_str(), spare.c_str()) == 0;
  if (!can_move || !copy_tree_up(mirror, path)) {
    ::rmdir((can_move ? spare : trial).c_str());
    return false;
  }
  ReplacedFolders replaced;
  move_names(path, spare, replaced);
  require_of_machine(::rename(spare.c_str(), path.c_str()) == 0, "move " + path);
  follow_folders(mirror.program, thread, replaced);
  return true;
}

}  // namespace plumbline::supervisor
