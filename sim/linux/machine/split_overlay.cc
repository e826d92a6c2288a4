#include "sim/linux/machine/split_overlay.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <vector>

#include "sim/linux/files/real_file.h"
#include "sim/linux/inputs/mounts.h"
#include "sim/linux/machine/disk_mounts.h"
#include "sim/linux/protocol/host_protocol.h"
#include "sim/linux/protocol/lines.h"

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

// Each start of a host mounts the overlays, and each run makes the copies. The entries that have
// changed last get them.
constexpr int kOverlayPartsMax = 64;
constexpr off_t kCopiedFileBytesMax = 1 << 20;
constexpr off_t kCopiedBytesMax = 16 << 20;

// The skeleton of one split folder, and the list of its parts. Names are relative to that folder.
class Skeleton {
 public:
  Skeleton(const std::string& folder, const Descriptor& lower, const fs::path& place,
           const std::vector<std::string>& mounts)
      : folder_(folder), place_(place), mounts_(mounts) {
    fs::create_directories(place_);
    const fs::path original = lower.path();
    std::vector<Entry> entries;
    add_folders_with_mounts(original, "", entries);
    std::ranges::sort(entries, std::ranges::greater(), [](const Entry& entry) {
      return std::pair(entry.status.st_mtime, entry.name.native());
    });
    for (const Entry& entry : entries) add_entry(original / entry.name, entry);
  }

  bool mount(DiskRoot& root, const std::string& layers) const {
    if (DiskRoot skeleton = overlay_of(place_); !mount_overlay(folder_, skeleton, layers))
      return false;
    root.inner_mount = mounts_.front();
    for (int number = 0; const auto& [name, gets_overlay] : parts_) {
      const fs::path target = folder_ / name;
      DiskRoot part = overlay_of(root.lower.path() / name);
      if (part.lower.get() < 0) continue;  // it has gone meanwhile
      if (gets_overlay && mount_overlay(target, part, fmt::format("{}/{}", layers, ++number))) {
        root.devices_of_parts.push_back(find_file(target).status.st_dev);
        continue;
      }
      const int result =
          ::mount(part.lower.path().c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr);
      require_of_machine(result == 0 || errno == ENOENT || errno == ENOTDIR,
                         "mount " + target.string());
    }
    return true;
  }

 private:
  struct Entry {
    fs::path name;
    struct stat status = {};
  };

  static DiskRoot overlay_of(const fs::path& lower) {
    return {DiskRoot::Kind::kOverlay, open_path(lower)};
  }

  // Appends their other entries to `entries`.
  void add_folders_with_mounts(const fs::path& real, const fs::path& name,
                               std::vector<Entry>& entries) const {
    std::error_code error;
    for (fs::directory_iterator next(real / name, error); next != fs::directory_iterator();
         next.increment(error)) {
      Entry entry{name / next->path().filename()};
      if (::lstat(next->path().c_str(), &entry.status) != 0) continue;
      const auto is_inside = [prefix = (folder_ / entry.name).string() + "/"](const auto& mount) {
        return mount.starts_with(prefix);
      };
      if (!is_open_folder(next->path(), entry) || std::ranges::none_of(mounts_, is_inside)) {
        entries.push_back(entry);
        continue;
      }
      add_folder(entry);
      add_folders_with_mounts(real, entry.name, entries);
    }
  }

  static bool is_open_folder(const fs::path& real, const Entry& entry) {
    return S_ISDIR(entry.status.st_mode) && ::access(real.c_str(), R_OK | X_OK) == 0;
  }

  void add_folder(const Entry& entry) const {
    fs::create_directory(place_ / entry.name);
    fs::permissions(place_ / entry.name, fs::perms(entry.status.st_mode & ALLPERMS));
  }

  // Sockets, named pipes and devices are left out, since no host may use those of the machine.
  void add_entry(const fs::path& real, const Entry& entry) {
    const fs::path copy = place_ / entry.name;
    const struct stat& file = entry.status;
    std::error_code error;
    if (S_ISLNK(file.st_mode)) fs::copy_symlink(real, copy, error);
    if (S_ISDIR(file.st_mode)) {
      add_folder(entry);
      const bool is_open = is_open_folder(real, entry);
      if (!is_open || !fs::is_empty(real, error))
        parts_[entry.name] = is_open && ++overlays_ <= kOverlayPartsMax;
    }
    if (!S_ISREG(file.st_mode)) return;
    if (file.st_size <= std::min(kCopiedFileBytesMax, kCopiedBytesMax - copied_bytes_) &&
        (fs::copy_file(real, copy, error) || (file.st_size == 0 && fs::exists(copy, error)))) {
      copied_bytes_ += file.st_size;
      const timespec times[] = {file.st_atim, file.st_mtim};
      ::utimensat(AT_FDCWD, copy.c_str(), times, 0);
    } else {
      std::ofstream(copy).flush();
      parts_[entry.name] = false;
    }
  }

  fs::path folder_;
  fs::path place_;
  std::vector<std::string> mounts_;
  std::map<fs::path, bool> parts_;  // whether it gets an overlay
  int overlays_ = 0;
  off_t copied_bytes_ = 0;
};

// All hosts and all their starts share one skeleton, so they see the same files.
std::map<std::string, Skeleton> skeletons;

// Null unless `parent` is in a split folder.
const DiskRoot* split_root_of(const DiskRoots& roots, const RealFile& parent) {
  const DiskRoot* const root = roots.find(parent.path());
  return root != nullptr && !root->inner_mount.empty() ? root : nullptr;
}

std::string name_in_folder(const RealFile& parent, const fs::path& path) {
  return parent.path() / (path.has_filename() ? path : path.parent_path()).filename();
}

Stopped refuse_for_mount(const DiskRoot& root, const std::string& deed) {
  return {"refused", fmt::format("the program tried to {}, which is not simulated while this "
                                 "machine has a mount on {}; unmount that, or use a new folder",
                                 deed, root.inner_mount)};
}

}  // namespace

void mount_machine_folder(const std::string& folder, DiskRoot& root, const std::string& layers) {
  if (mount_overlay(folder, root, layers)) return;
  const int refusal = errno;
  const std::string place = fmt::format("{}/.skeletons/{}", kHostsFolder, skeletons.size());
  const std::vector<std::string> mounts = inputs::mounts_below(folder);
  if (!mounts.empty() && skeletons.try_emplace(folder, folder, root.lower, place, mounts)
                             .first->second.mount(root, layers + "/split"))
    return;
  throw Stopped{"cannot-start",
                fmt::format("cannot mount an overlay on {}, which keeps its changes on the "
                            "simulated disk: {}; run `sudo modprobe overlay`, or put that folder "
                            "on ext4, XFS or tmpfs",
                            folder, std::strerror(refusal))};
}

bool has_split_folders() { return !skeletons.empty(); }

void check_change(const DiskRoots& roots, const std::string& path, long result) {
  if (path.empty() || (result != -EROFS && result != -EBUSY)) return;
  // A link or a descriptor may lead to the file, but no call that fails with EBUSY follows one.
  const std::string target = result == -EROFS ? find_file(path).path() : "";
  const std::string& changed = target.empty() ? path : target;
  const RealFile parent = find_parent(changed);
  if (const DiskRoot* const root = split_root_of(roots, parent))
    throw refuse_for_mount(*root, "change " + name_in_folder(parent, changed));
}

void check_move(const DiskRoots& roots, const std::string& from, const std::string& to) {
  const auto is_split = [](const auto& root) { return !root.second.inner_mount.empty(); };
  if (std::ranges::none_of(roots.all, is_split)) return;
  if (!find_file(from, /*follows_link=*/false).exists()) return;
  const RealFile source = find_parent(from), target = find_parent(to);
  const DiskRoot* const root = split_root_of(roots, source);
  // Linux refuses such a call between real mounts too, but a part may have been none.
  if (root == nullptr || root != split_root_of(roots, target) ||
      source.status.st_dev == target.status.st_dev)
    return;
  throw refuse_for_mount(*root, fmt::format("rename or link {} to {}", name_in_folder(source, from),
                                            name_in_folder(target, to)));
}

}  // namespace plumbline::supervisor
