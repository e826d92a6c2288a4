#include "sim/linux/inputs/mounts.h"

#include <fcntl.h>
#include <mntent.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/inputs/whole_file.h"

namespace plumbline::inputs {
namespace {

// Older headers lack Landlock. Its numbers are the same on x86-64 and arm64.
constexpr long kLandlockCreateRuleset = 444;
constexpr long kLandlockAddRule = 445;
constexpr long kLandlockRestrictSelf = 446;
constexpr std::uint64_t kLandlockWriteFile = 1 << 1;
constexpr std::uint64_t kLandlockMakeAndRemove = 0x1ff0;
constexpr std::uint64_t kLandlockRefer = 1 << 13;     // since its version 2
constexpr std::uint64_t kLandlockTruncate = 1 << 14;  // since its version 3

// By mount point, the flags of the topmost mount that a user namespace must not clear.
std::map<std::string, unsigned long> list_mount_points() {
  constexpr std::pair<const char*, unsigned long> kFlags[] = {
      {"nosuid", MS_NOSUID}, {"nodev", MS_NODEV}, {"noexec", MS_NOEXEC}};
  std::map<std::string, unsigned long> mounts;
  std::FILE* const table = ::setmntent("/proc/self/mounts", "re");
  if (table == nullptr) return mounts;
  char text[4 * PATH_MAX];
  for (mntent entry{}; ::getmntent_r(table, &entry, text, sizeof text) != nullptr;) {
    unsigned long& flags = mounts[entry.mnt_dir] = 0;
    for (const auto& [name, flag] : kFlags) flags |= ::hasmntopt(&entry, name) ? flag : 0;
  }
  ::endmntent(table);
  return mounts;
}

// One mount at a time, because Linux can change a whole tree only since 5.12.
bool remount_read_only(const std::string& writable) {
  if (!enter_own_mounts()) return false;
  const char* const kept = writable.c_str();
  if (!writable.empty() && ::mount(kept, kept, nullptr, MS_BIND, nullptr) != 0) return false;
  const std::map<std::string, unsigned long> mounts = list_mount_points();
  for (const auto& [folder, flags] : mounts) {
    if (folder == writable) continue;
    const unsigned long change = MS_REMOUNT | MS_BIND | MS_RDONLY | flags;
    if (::mount("", folder.c_str(), nullptr, change, nullptr) == 0) continue;
    // No program can reach a mount that another one hides, or that this user may not look at.
    if (folder == "/" || errno == EPERM) return false;
  }
  errno = ENOENT;
  return mounts.contains("/");  // otherwise the root is a folder within a mount, as after chroot
}

bool can_remount_read_only() {
  static const bool works = [] {
    const pid_t child = ::fork();
    if (child == 0) ::syscall(SYS_exit_group, remount_read_only("") ? 0 : 1);
    int status = 1;
    if (child > 0) TEMP_FAILURE_RETRY(::waitpid(child, &status, 0));
    return status == 0;
  }();
  return works;
}

long landlock_version() { return ::syscall(kLandlockCreateRuleset, nullptr, 0, 1); }

bool restrict_by_landlock(const std::string& writable) {
  const long version = landlock_version();
  const std::uint64_t changes = kLandlockWriteFile | kLandlockMakeAndRemove |
                                (version >= 2 ? kLandlockRefer : 0) |
                                (version >= 3 ? kLandlockTruncate : 0);
  const Descriptor rules(
      static_cast<int>(::syscall(kLandlockCreateRuleset, &changes, sizeof changes, 0)));
  if (rules.get() < 0) return false;
  const auto allow = [&](const char* path, std::uint64_t access) {
    const Descriptor file = open_path(path);
    const struct [[gnu::packed]] {
      std::uint64_t access;
      int file;
    } rule = {access, file.get()};
    return ::syscall(kLandlockAddRule, rules.get(), /*path beneath*/ 1, &rule, 0) == 0;
  };
  return allow("/dev/null", kLandlockWriteFile) &&
         (writable.empty() || allow(writable.c_str(), changes)) &&
         ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::syscall(kLandlockRestrictSelf, rules.get(), 0) == 0;
}

}  // namespace

std::vector<std::string> mounts_below(const std::string& folder) {
  std::vector<std::string> inner;
  for (const auto& [path, flags] : list_mount_points()) {
    if (path.starts_with(folder + "/")) inner.push_back(path);
  }
  return inner;
}

Result<std::string> resolve_host_folder(const std::string& folder) {
  const std::set<std::string> needed = {"/", "/dev", "/etc", "/proc", "/run", "/sys", "/usr"};
  std::error_code missing;
  std::string whole = std::filesystem::canonical(folder, missing);
  const std::string head = "HOST_FOLDERS has " + folder;
  if (!folder.starts_with('/') || !std::filesystem::is_directory(whole, missing))
    return Error{Errc::kInvalid,
                 head + ", which is no absolute path of a folder; create it, or name its parent"};
  if (needed.contains(whole))
    return Error{Errc::kInvalid, head + ", which the hosts need as it is; name a folder in it"};
  return whole;
}

bool enter_user_namespace(int flags, unsigned user, unsigned group) {
  const std::string user_map = std::to_string(user) + " " + std::to_string(::geteuid()) + " 1";
  const std::string group_map = std::to_string(group) + " " + std::to_string(::getegid()) + " 1";
  return ::unshare(CLONE_NEWUSER | flags) == 0 && write_file("/proc/self/setgroups", "deny") &&
         write_file("/proc/self/uid_map", user_map) && write_file("/proc/self/gid_map", group_map);
}

bool enter_own_mounts() {
  return (::unshare(CLONE_NEWNS) == 0 ||
          enter_user_namespace(CLONE_NEWNS, ::geteuid(), ::getegid())) &&
         ::mount("", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0;
}

bool can_make_files_read_only() { return can_remount_read_only() || landlock_version() > 0; }

// A refused attempt could leave the process in a namespace without its user, so a child tries
// first.
bool make_files_read_only(const std::string& writable) {
  std::error_code missing;
  const std::string whole = std::filesystem::canonical(writable, missing);
  return can_remount_read_only() ? remount_read_only(whole) : restrict_by_landlock(whole);
}

}  // namespace plumbline::inputs
