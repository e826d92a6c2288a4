#include "sim/supervisor/traced/disk_mounts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/statfs.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

#include "sim/supervisor/traced/descriptor.h"

namespace plumbline::programs::supervisor {
namespace {

namespace fs = std::filesystem;

// A write from another host would not reach the simulated disk.
void protect_other_disks(const Host& host) {
  for (std::int64_t node = 1; node <= host.servers; ++node) {
    if (node == host.node) continue;
    const std::string folder = folder_of_host(node);
    const int result =
        ::mount("", folder.c_str(), nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY, nullptr);
    require_of_machine(result == 0, "protect " + folder);
  }
}

// Takes away the view of a temporary folder that the clients share. An overlay on top of it would
// be one too many in a container. False if Linux allows no overlay there.
bool uncover_temporary(const char* folder) {
  struct statfs facts {};
  return !fs::is_symlink(folder) && ::statfs(folder, &facts) == 0 &&
         facts.f_type == OVERLAYFS_SUPER_MAGIC && ::umount2(folder, MNT_DETACH) == 0;
}

// The folders are opened first, because the mount of one may hide another.
std::map<std::string, Descriptor> open_own_folders(const Host& host) {
  const std::set<std::string> needed = {"/", "/dev", "/etc", "/proc", "/run", "/sys", "/usr"};
  std::map<std::string, Descriptor> folders;
  for (const char* folder : {"/tmp", "/var/tmp"}) {
    if (uncover_temporary(folder)) folders.emplace(folder, ::open(folder, O_RDONLY | O_CLOEXEC));
  }
  for (const std::string& folder : host.host_folders) {
    std::error_code missing;
    const std::string whole = fs::canonical(folder, missing);
    const std::string head = "HOST_FOLDERS has " + folder;
    if (!folder.starts_with('/') || !fs::is_directory(whole, missing))
      throw Stopped{
          "cannot-start",
          head + ", which is no absolute path of a folder; create it, or name its parent"};
    if (needed.contains(whole))
      throw Stopped{"cannot-start", head + ", which the hosts need as it is; name a folder in it"};
    if (!(whole + "/").starts_with("/dev/shm/"))
      folders.emplace(whole, ::open(whole.c_str(), O_RDONLY | O_CLOEXEC));
  }
  return folders;
}

// A folder that the user cannot read appears empty.
void mount_own_view(const std::string& folder, const Descriptor& real, const std::string& layers) {
  for (const char* layer : {"/upper", "/work", "/empty"}) fs::create_directories(layers + layer);
  fs::permissions(layers + "/upper", fs::status(folder).permissions());
  const std::string options =
      fmt::format("lowerdir={0},upperdir={1}/upper,workdir={1}/work,userxattr",
                  real.get() >= 0 ? real.path() : layers + "/empty", layers);
  require_of_machine(
      ::mount("own", folder.c_str(), "overlay", 0, options.c_str()) == 0,
      "mount " + folder + " of HOST_FOLDERS, which needs a folder without mounts in it");
}

}  // namespace

void require_of_machine(bool is_done, const std::string& action) {
  if (!is_done)
    throw Stopped{"cannot-start", fmt::format("cannot {}: {}", action, std::strerror(errno))};
}

DiskRoots mount_disk(const Host& host) {
  protect_other_disks(host);
  if (!host.is_server()) return {};
  const std::string disk = folder_of_host(host.node) + "/";
  for (const fs::path& old : std::set<fs::path>(fs::directory_iterator(disk), {}))
    fs::remove_all(old);
  DiskRoots roots = {{disk, ""}};
  for (const auto& [folder, real] : open_own_folders(host)) {
    mount_own_view(folder, real, fmt::format("{}layers/{}", disk, roots.size()));
    roots[folder + "/"] = "changes" + folder + "/";
  }
  return roots;
}

std::optional<std::string> disk_path_of(const DiskRoots& roots, const std::string& real_path) {
  std::string path = real_path + "/";
  for (const auto& [real, on_disk] : roots) {
    if (!path.starts_with(real)) continue;
    path.replace(0, real.size(), on_disk);
    return path.substr(0, path.rfind('/'));
  }
  return std::nullopt;
}

std::string real_path_of(const DiskRoots& roots, const std::string& disk_path) {
  std::string found;
  for (const auto& [real, on_disk] : roots) {
    std::string path = disk_path + "/";
    if (path.starts_with(on_disk) && (found.empty() || !on_disk.empty()))
      found = path.replace(0, on_disk.size(), real);
  }
  return found.substr(0, found.rfind('/'));
}

}  // namespace plumbline::programs::supervisor
