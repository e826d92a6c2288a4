// /proc/mounts and /proc/ID/mountinfo.
//
// Invariant: a mount has the device that stat shows for it, and the type that statfs shows.

#include <fmt/format.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include <map>
#include <string_view>

#include "sim/linux/files/file_model.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// By their paths, with a slash at the end.
std::map<std::string, std::string> types_of_mounts(const Host& host) {
  std::map<std::string, std::string> types = {{"/", "ext4"},
                                              {"/dev/", "tmpfs"},
                                              {"/dev/shm/", "tmpfs"},
                                              {"/proc/", "proc"},
                                              {"/sys/", "sysfs"}};
  if (host.is_container()) types[kCgroupFolder] = "cgroup2";
  if (!host.has_image()) types["/run/"] = "tmpfs";
  for (const auto& [path, root] : host.roots.all) {
    using enum DiskRoot::Kind;
    if (root.kind != kOther)
      types[path] = root.kind == kOwn || root.kind == kOverlay ? "ext4" : "tmpfs";
  }
  return types;
}

std::string with_octal_blanks(const std::string& path) {
  std::string text;
  for (const char letter : path) {
    const bool is_plain = !std::string_view(" \t\n\\").contains(letter);
    text += is_plain ? std::string(1, letter) : fmt::format("\\{:03o}", int{letter});
  }
  return text;
}

}  // namespace

std::string mounts_text(const Host& host, ShownNumbers& shown, bool has_numbers) {
  std::string text;
  std::map<std::string, std::size_t> ids;
  for (const auto& [key, type] : types_of_mounts(host)) {
    std::size_t parent = 1;
    for (const auto& [outer, id] : ids) parent = key.starts_with(outer) ? id : parent;
    const std::size_t id = ids.size() + 1;
    ids[key] = id;
    const std::string path = key == "/" ? key : key.substr(0, key.size() - 1);
    const auto root = host.roots.all.find(key);
    const bool has_device = root != host.roots.all.end() && root->second.device != 0;
    const dev_t device =
        shown.device_of(has_device ? root->second.device : find_file(path).status.st_dev);
    struct statvfs facts{};
    ::statvfs(path.c_str(), &facts);
    const char* const rights = (facts.f_flag & ST_RDONLY) != 0 || type == "cgroup2" ? "ro" : "rw";
    const std::string source = type == "ext4" ? fmt::format("/dev/disk{}", device) : type;
    text += has_numbers ? fmt::format("{} {} {}:{} / {} {},relatime - {} {} rw\n", id, parent,
                                      major(device), minor(device), with_octal_blanks(path), rights,
                                      type, source)
                        : fmt::format("{} {} {} {},relatime 0 0\n", source, with_octal_blanks(path),
                                      type, rights);
  }
  return text;
}

}  // namespace plumbline::supervisor
