#include "sim/linux/park/folders.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "sim/linux/files/disk_roots.h"

namespace plumbline::supervisor::park {
namespace {

namespace fs = std::filesystem;

std::set<std::string> names_in(const std::string& folder) {
  std::set<std::string> names;
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(folder, error))
    names.insert(entry.path().filename());
  require_copy(!error, "a folder cannot be listed");
  return names;
}

bool is_mount_point(const std::string& path) {
  constexpr std::uint64_t kMountRoot = 0x2000;  // older headers lack STATX_ATTR_MOUNT_ROOT
  struct statx status{};
  return ::statx(AT_FDCWD, path.c_str(), AT_SYMLINK_NOFOLLOW, 0, &status) == 0 &&
         (status.stx_attributes & kMountRoot) != 0;
}

// A fork mounts the folders that the machine's /dev/shm has now, and these may be more than the
// parked world saw.
void remove_tree(const std::string& path) {
  if (is_mount_point(path))
    checked(::umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW), "unmount " + path);
  std::error_code error;
  fs::remove_all(path, error);
  require_copy(!error, "a file cannot be removed");
}

}  // namespace

void copy_bytes(const Descriptor& from, const Descriptor& to) {
  const off_t size = checked(::lseek(from.get(), 0, SEEK_END), "find the end of a file");
  for (off_t at = 0; at < size && (at = ::lseek(from.get(), at, SEEK_DATA)) >= 0;) {
    const off_t hole = ::lseek(from.get(), at, SEEK_HOLE);
    ::lseek(to.get(), at, SEEK_SET);
    while (at < hole)
      require_copy(::sendfile(to.get(), from.get(), &at, hole - at) > 0, "a file does not fit");
  }
  checked(::ftruncate(to.get(), size), "set the size of a file");
}

void Folders::add(HostId host, const std::string& path, const Descriptor& upper,
                  const std::string& left_out) {
  const bool is_overlay = upper.get() >= 0;
  Mount& mount = mounts_.emplace_back(Location{host, path}, open_path(path), is_overlay);
  if (struct stat layer{}; is_overlay && ::fstat(upper.get(), &layer) == 0)
    mount.upper_device = layer.st_dev;
  add_entry(mount, (is_overlay ? upper : mount.root).path(), "", !is_overlay, left_out);
}

void Folders::add_entry(Mount& mount, const std::string& upper, const std::string& path,
                        bool is_complete, const std::string& left_out) {
  const std::string shown = mount.root.path() + path;
  Entry entry{path};
  if (path.empty()) {
    checked(::fstat(mount.root.get(), &entry.status), "open a mount");
  } else if (path == "/" + left_out || is_mount_point(shown)) {
    entry.kind = Entry::Kind::kLeftAlone;
  } else if (::lstat(shown.c_str(), &entry.status) != 0) {
    entry.kind = Entry::Kind::kRemoved;  // the upper layer has a whiteout
  }
  if (entry.kind == Entry::Kind::kCopied) {
    const std::string top = mount.location.path == "/" && !path.empty() ? "" : mount.location.path;
    files_.try_emplace(key_of(entry.status), mount.location.host, top + path);
  }
  if (S_ISDIR(entry.status.st_mode)) {
    entry.is_complete = is_complete || is_opaque(upper + path);
    entry.names = names_in(upper + path);
  }
  mount.entries.push_back(entry);
  for (const std::string& name : entry.names)
    add_entry(mount, upper, path + "/" + name, entry.is_complete, left_out);
}

const Folders::Location* Folders::find(FileKey file) const {
  const auto found = files_.find(file);
  return found == files_.end() ? nullptr : &found->second;
}

const Folders::Location* Folders::find(dev_t device) const {
  const auto found = std::ranges::find_if(mounts_, [&](const Mount& mount) {
    const struct stat& root = mount.entries.front().status;
    return root.st_dev == device && S_ISDIR(root.st_mode);
  });
  return found == mounts_.end() ? nullptr : &found->location;
}

// For a file of an overlay, /proc shows the device of the mount, or before Linux 6.8 that of its
// layer. fstat() may show a third one.
std::optional<FileKey> Folders::find_mapped(dev_t device, ino_t inode) const {
  for (const Mount& mount : mounts_) {
    if (device != mount.entries.front().status.st_dev && device != mount.upper_device) continue;
    for (const Entry& entry : mount.entries) {
      if (S_ISREG(entry.status.st_mode) && entry.status.st_ino == inode)
        return key_of(entry.status);
    }
  }
  return std::nullopt;
}

void Folders::copy_entry(const Mount& mount, const Entry& entry,
                         std::map<ino_t, std::string>& links) {
  const std::string from = mount.root.path() + entry.path, to = mount.location.path + entry.path;
  const mode_t mode = entry.status.st_mode;
  if (entry.kind == Entry::Kind::kLeftAlone) return;
  if (entry.kind == Entry::Kind::kRemoved) return remove_tree(to);
  // What the mounts have brought stays, since another mount may show it too. But an overlay would
  // give a changed file of its lower layer a number that does not last.
  struct stat present{};
  const bool exists = ::lstat(to.c_str(), &present) == 0;
  const bool stays = (present.st_mode & S_IFMT) == (mode & S_IFMT) &&
                     (S_ISDIR(mode) || (S_ISREG(mode) && !mount.is_overlay));
  if (exists && !stays) remove_tree(to);

  if (!S_ISDIR(mode) && entry.status.st_nlink > 1) {
    const auto [first, is_new] = links.try_emplace(entry.status.st_ino, to);
    if (!is_new) return void(checked(::link(first->second.c_str(), to.c_str()), "link " + to));
  }
  if (S_ISLNK(mode))
    return void(checked(::symlink(fs::read_symlink(from).c_str(), to.c_str()), "create " + to));
  if (S_ISREG(mode)) {
    const Descriptor source(::open(from.c_str(), O_RDONLY | O_CLOEXEC));
    const Descriptor target(::open(to.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
    checked(std::min(source.get(), target.get()), "copy " + to);
    copy_bytes(source, target);
  } else if (!stays) {
    checked(S_ISDIR(mode) ? ::mkdir(to.c_str(), mode) : ::mknod(to.c_str(), mode, 0),
            "create " + to);
  } else if (entry.is_complete) {
    for (const std::string& name : names_in(to)) {
      if (!entry.names.contains(name)) remove_tree(to + "/" + name);
    }
  }
  // The umask and a write each take some bits.
  constexpr mode_t kTaken = S_IWGRP | S_IWOTH | S_ISUID | S_ISGID;
  if (stays ? present.st_mode != mode : (mode & kTaken) != 0 || S_ISDIR(mode))
    checked(::chmod(to.c_str(), mode & ALLPERMS), "set the mode of " + to);
}

void Folders::copy() const {
  for (const Mount& mount : mounts_) {
    spaces_.at(mount.location.host)->enter();
    std::map<ino_t, std::string> links;
    while_writable(mount.location.path, [&] {
      for (const Entry& entry : mount.entries) copy_entry(mount, entry, links);
    });
  }
}

void Folders::renumber(Renumbering& numbers) const {
  for (const Mount& mount : mounts_) {
    spaces_.at(mount.location.host)->enter();
    for (const Entry& entry : mount.entries) {
      if (entry.kind != Entry::Kind::kCopied) continue;
      struct stat copy{};
      checked(::lstat((mount.location.path + entry.path).c_str(), &copy), "find a copy");
      numbers.files[key_of(entry.status)] = key_of(copy);
      numbers.devices[entry.status.st_dev] = copy.st_dev;
    }
  }
}

}  // namespace plumbline::supervisor::park
