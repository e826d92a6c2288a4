// getdents64 for the folders that a run can change. Like ext4, it returns names in the order of a
// seeded hash.
//
// Invariant: a descriptor's position is the least hash that it has not yet returned. So a name that
// stays is returned exactly once, whatever else changes during the listing.

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <filesystem>
#include <map>
#include <memory>
#include <string>

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "sim/linux/files/file_model.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// All file systems below the real folders accept positions up to this one.
constexpr off_t kEndOfFolder = off_t{1} << 40;

struct FolderEntry {
  ino_t inode;
  unsigned char type;
};
using Listing = std::map<std::pair<off_t, std::string>, FolderEntry>;  // by position and name

// A test runner searches all folders for tests. Ours change during a campaign, so no run would
// repeat. See hash_listing() in sim/linux/inputs.
bool is_folder_of_results(DIR* stream, const dirent& entry) {
  const std::string name = entry.d_name;
  struct stat file{};
  return (entry.d_type == DT_DIR || entry.d_type == DT_UNKNOWN) && name != "." && name != ".." &&
         ::fstatat(::dirfd(stream), (name + "/campaigns.jsonl").c_str(), &file, 0) == 0 &&
         find_record(file) == nullptr;
}

Listing list_from(const Mirror& mirror, const RealFile& folder, off_t position) {
  Listing entries;
  if (position >= kEndOfFolder) return entries;
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(::opendir(folder.handle.path().c_str()),
                                                   ::closedir);
  fail_unless(stream != nullptr, errno);
  while (const dirent* entry = ::readdir(stream.get())) {
    if (is_folder_of_results(stream.get(), *entry)) continue;
    const std::string name = entry->d_name;
    const auto hash = static_cast<off_t>(mix(combine(mirror.order_of_names(), hash_name(name))) %
                                         (kEndOfFolder - 2));
    const off_t own = name == "." ? 0 : name == ".." ? 1 : 2 + hash;
    if (own >= position) entries[{own, name}] = {entry->d_ino, entry->d_type};
  }
  return entries;
}

// Some file systems list no types.
FolderEntry show_entry(const Mirror& mirror, ShownNumbers& shown, const RealFile& folder,
                       const std::string& name, FolderEntry real) {
  struct stat file{};
  if (::fstatat(folder.handle.get(), name.c_str(), &file, AT_SYMLINK_NOFOLLOW) != 0) return real;
  const auto type = static_cast<unsigned char>(IFTODT(file.st_mode));
  if (const FileRecord* const record = find_record(file); record != nullptr && record->number != 0)
    return {record->number, type};
  if (!mirror.has_layout()) return {shown.inode_of(file), type};
  const std::filesystem::path above = folder.path();
  const auto lower = mirror.roots().lower_file(name == "."    ? above
                                               : name == ".." ? above.parent_path()
                                                              : above / name,
                                               file);
  return {lower ? lower->number : shown.inode_of(file), type};
}

}  // namespace

void list_folder(Mirror& mirror, ShownNumbers& shown, Thread& thread, const Call& call) {
  mirror.program.scheduler.make_call_instant();
  const RealFile folder(borrow_descriptor(mirror.program, thread, call.int_arg(0)));
  if (!S_ISDIR(folder.status.st_mode) ||
      (!shown.of_run.contains(folder.status.st_dev) && !mirror.is_on_disk(folder) &&
       !mirror.roots().is_of_layout(folder.path())))
    return;
  off_t position = ::lseek(folder.handle.get(), 0, SEEK_CUR);
  fail_unless(position >= 0, EBADF);
  const Listing entries = list_from(mirror, folder, position);
  std::string bytes;
  for (auto next = entries.begin(); next != entries.end();) {
    const auto& [key, real] = *next++;
    const std::string& name = key.second;
    const std::size_t size = (offsetof(dirent64, d_name) + name.size() + 8) / 8 * 8;
    const std::size_t end = bytes.size() + size;
    if (end > static_cast<unsigned>(call.int_arg(2))) break;
    position = next == entries.end() ? kEndOfFolder : next->first.first;
    const FolderEntry entry = show_entry(mirror, shown, folder, name, real);
    append_number(bytes, entry.inode);
    append_number(bytes, position);
    append_number(bytes, static_cast<unsigned short>(size));
    append_number(bytes, entry.type);
    bytes.append(name).resize(end);
  }
  fail_unless(entries.empty() || !bytes.empty(), EINVAL);
  thread.write(call.args[1], bytes);
  fail_unless(::lseek(folder.handle.get(), position, SEEK_SET) == position, errno);
  thread.answer(std::ssize(bytes));
}

}  // namespace plumbline::supervisor
