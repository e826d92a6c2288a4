#include "sim/linux/machine/disk_mounts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/mount.h>
#include <sys/statfs.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "sim/linux/descriptors/descriptor.h"
#include "sim/linux/files/real_file.h"
#include "sim/linux/inputs/mounts.h"
#include "sim/linux/machine/layout_mounts.h"
#include "sim/linux/machine/namespaces.h"
#include "sim/linux/machine/split_overlay.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor {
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
// be one too many in a container. The view of a checkout may have hidden it already.
void uncover_temporary(const std::string& folder) {
  struct statfs facts{};
  if (::statfs(folder.c_str(), &facts) == 0 && facts.f_type == OVERLAYFS_SUPER_MAGIC)
    require_of_machine(::umount2(folder.c_str(), MNT_DETACH) == 0, "unmount " + folder);
}

// The folders are opened first, because the mount of one may hide another. An image has its own.
std::map<std::string, Descriptor> open_own_folders(const Host& host) {
  std::map<std::string, Descriptor> folders;
  for (const std::string& folder : temporary_folders()) {
    uncover_temporary(folder);
    folders.emplace(folder, ::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  }
  if (host.has_image()) return {};
  for (const std::string& folder : host.host_folders) {
    const Result<std::string> whole = inputs::resolve_host_folder(folder);
    if (!whole) throw Stopped{"cannot-start", whole.error().detail};
    if (!(*whole + "/").starts_with("/dev/shm/"))
      folders.emplace(*whole, ::open(whole->c_str(), O_RDONLY | O_CLOEXEC));
  }
  return folders;
}

void mount_shared_memory(const Host& host, DiskRoots& roots) {
  const std::string options =
      fmt::format("size={},mode=1777", host.layout().container->shared_memory_bytes);
  require_of_machine(::mount("tmpfs", "/dev/shm", "tmpfs", 0, options.c_str()) == 0,
                     "mount /dev/shm");
  roots.all["/dev/shm/"] = {.kind = DiskRoot::Kind::kMemory,
                            .device = find_file("/dev/shm").status.st_dev,
                            .can_change = true};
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
  DiskRoots roots;
  roots.all[disk].kind = DiskRoot::Kind::kOwn;
  std::map<std::string, Descriptor> own_folders = open_own_folders(host);
  LayoutMounts layout(host);
  for (auto& [folder, real] : own_folders) {
    const std::string layers = fmt::format("{}{}/{}", disk, kLayersOfHost, roots.all.size());
    DiskRoot& root = roots.all[folder + "/"] = {DiskRoot::Kind::kOverlay, std::move(real)};
    mount_machine_folder(folder, root, layers);
  }
  layout.mount_all(roots);
  if (host.is_container() && !roots.all.contains("/dev/shm/")) mount_shared_memory(host, roots);
  return roots;
}

// With `xino`, all files have one device, and a folder keeps its real inode number after it has
// left the kernel's cache.
bool mount_overlay(const std::string& folder, DiskRoot& root, const std::string& layers) {
  for (const char* layer : {"/upper", "/work", "/empty"}) fs::create_directories(layers + layer);
  if (!root.is_of_layout) fs::permissions(layers + "/upper", fs::status(folder).permissions());
  const std::string options =
      fmt::format("lowerdir={0},upperdir={1}/upper,workdir={1}/work,userxattr,xino=on",
                  root.lower.get() >= 0 ? root.lower.path() : layers + "/empty", layers);
  root.can_change = true;
  root.upper = open_path(layers + "/upper");
  return ::mount("own", folder.c_str(), "overlay", 0, options.c_str()) == 0;
}

}  // namespace plumbline::supervisor
