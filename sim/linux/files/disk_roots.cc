#include "sim/linux/files/disk_roots.h"

#include <fcntl.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <string_view>
#include <utility>

#include "nodes/base/hash.h"
#include "sim/linux/files/real_file.h"

namespace plumbline::supervisor {
namespace {

constexpr std::string_view kChanges = "changes";
// The disk's own numbers of inodes are lower.
constexpr std::uint64_t kFirstNumberInImage = std::uint64_t{3} << 30;
constexpr std::uint64_t kFirstHashedNumber = std::uint64_t{1} << 44;

std::string with_slash(const std::string& path) { return path == "/" ? path : path + "/"; }

// The path of the same file in the mount that `root` repeats.
std::string in_same_volume(const std::pair<const std::string, DiskRoot>& root,
                           const std::string& real_path) {
  const std::string& other = root.second.same_as;
  return other.substr(0, other.size() - 1) + real_path.substr(root.first.size() - 1);
}

}  // namespace

bool is_opaque(const std::string& folder) {
  char value = 0;
  return ::getxattr(folder.c_str(), "user.overlay.opaque", &value, 1) == 1 && value == 'y';
}

std::map<std::string, DiskRoot>::const_iterator DiskRoots::innermost(
    const std::string& real_path) const {
  auto found = all.end();
  if (!real_path.starts_with('/')) return found;
  const std::string path = with_slash(real_path);
  for (auto root = all.begin(); root != all.end(); ++root) {
    if (path.starts_with(root->first)) found = root;
  }
  return found;
}

const DiskRoot* DiskRoots::find(const std::string& real_path) const {
  const auto root = innermost(real_path);
  return root == all.end() ? nullptr : &root->second;
}

bool DiskRoots::is_in(DiskRoot::Kind kind, const std::string& real_path) const {
  const DiskRoot* const root = find(real_path);
  return root != nullptr && root->kind == kind;
}

bool DiskRoots::is_of_layout(const std::string& real_path) const {
  const DiskRoot* const root = find(real_path);
  return root != nullptr && root->is_of_layout;
}

std::optional<std::string> DiskRoots::disk_path_of(const std::string& real_path) const {
  const auto root = innermost(real_path);
  if (root == all.end()) return std::nullopt;
  if (!root->second.same_as.empty()) return disk_path_of(in_same_volume(*root, real_path));
  if (root->second.kind == DiskRoot::Kind::kOverlay)
    return std::string(kChanges) + (real_path == "/" ? "" : real_path);
  if (root->second.kind != DiskRoot::Kind::kOwn) return std::nullopt;
  return real_path.size() < root->first.size() ? "" : real_path.substr(root->first.size());
}

std::optional<std::string> DiskRoots::real_path_of(const std::string& disk_path) const {
  if (disk_path.substr(0, disk_path.find('/')) == kChanges) {
    const std::string path = disk_path == kChanges ? "/" : disk_path.substr(kChanges.size());
    return is_in(DiskRoot::Kind::kOverlay, path) ? std::optional(path) : std::nullopt;
  }
  for (const auto& [folder, root] : all) {
    if (root.kind == DiskRoot::Kind::kOwn) return folder + disk_path;
  }
  return std::nullopt;
}

bool DiskRoots::has_lower(const std::string& real_path) const {
  const auto root = innermost(real_path);
  if (root != all.end() && !root->second.same_as.empty())
    return has_lower(in_same_volume(*root, real_path));
  struct stat file{};
  return root != all.end() && real_path.size() > root->first.size() &&
         ::fstatat(root->second.lower.get(), real_path.c_str() + root->first.size(), &file,
                   AT_SYMLINK_NOFOLLOW) == 0;
}

bool DiskRoots::shows_lower(const std::string& real_path) const {
  if (!has_lower(real_path)) return false;
  const auto root = innermost(real_path);
  if (!root->second.same_as.empty()) return shows_lower(in_same_volume(*root, real_path));
  std::filesystem::path upper = root->second.upper.path();
  return std::ranges::none_of(std::filesystem::path(real_path.substr(root->first.size())),
                              [&](const auto& name) { return is_opaque(upper /= name); });
}

bool DiskRoots::is_in_memory(dev_t device) const {
  return std::ranges::any_of(all, [&](const auto& root) {
    return root.second.kind == DiskRoot::Kind::kMemory && root.second.device == device;
  });
}

// No file of a lower layer can move without a record, and so its path still names it.
std::optional<LowerFile> DiskRoots::lower_file(const std::string& real_path,
                                               const struct stat& real) const {
  const DiskRoot* const root = find(real_path);
  if (root == nullptr || root->kind != DiskRoot::Kind::kOverlay || !root->is_of_layout)
    return std::nullopt;
  if (!root->same_as.empty())
    return lower_file(in_same_volume(*innermost(real_path), real_path), real);
  if (root->table != nullptr) {
    const auto listed = root->table->find(real_path == "/" ? "" : real_path);
    if (listed != root->table->end() && (listed->second.mode & S_IFMT) == (real.st_mode & S_IFMT)) {
      LowerFile file{listed->second, root->device};
      file.number += kFirstNumberInImage;
      return file;
    }
  }
  const std::uint64_t number = kFirstHashedNumber + hash_name(real_path) % kFirstHashedNumber;
  return LowerFile{{real.st_mode, 0, 0, FileRecord().modified, number}, root->device};
}

}  // namespace plumbline::supervisor
