#include "sim/linux/machine/layout_mounts.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mount.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>
#include <ranges>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "nodes/base/parse_number.h"
#include "nodes/base/percent.h"
#include "sim/linux/files/real_file.h"
#include "sim/linux/inputs/folder_view.h"
#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/machine/disk_mounts.h"
#include "sim/linux/machine/name_files.h"
#include "sim/linux/machine/namespaces.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

// A folder that each host has, on which a new mount can be put together.
constexpr const char* kMountWorkplace = "/sys";

const images::FileTable& table_of_image(const std::string& image) {
  static std::map<std::string, images::FileTable> tables;
  if (tables.contains(image)) return tables.at(image);
  const std::string bytes = inputs::bytes_of_file(image + images::kTableName);
  std::optional<images::FileTable> table = images::decode_table(bytes);
  if (!table) {
    throw Stopped{"cannot-start", "cannot read the unpacked image " + image +
                                      "; remove that folder, and keep XDG_CACHE_HOME out of /run"};
  }
  return tables[image] = std::move(*table);
}

// A link that leads to nothing counts too.
fs::path without_links(const fs::path& path, int& links_left) {
  fs::path whole;
  for (std::error_code missing; const fs::path& name : path) {
    whole = (whole / name).lexically_normal();
    if (fs::is_symlink(whole, missing) && links_left-- > 0)
      whole = without_links(whole.parent_path() / fs::read_symlink(whole), links_left);
  }
  return whole;
}

// Returns its path without links. Outside of an image, its folder may be read-only.
std::string make_mount_point(const std::string& target, bool is_folder) {
  std::error_code error;
  int links_left = 40;  // as on Linux
  fs::path whole = without_links(target, links_left);
  if (!whole.has_filename()) whole = whole.parent_path();
  if (!fs::exists(whole, error)) {
    fs::create_directories(whole, error);
    errno = error.value();
    require_of_machine(
        !error || (errno == EROFS && inputs::add_folder_in_memory(whole, kMountWorkplace)),
        "create " + target + " for a mount");
    if (!is_folder && fs::remove(whole)) std::ofstream(whole).flush();
  }
  if (fs::is_directory(whole) != is_folder) {
    throw Stopped{"cannot-start",
                  fmt::format("cannot mount a {} on {}, which is none; choose another target",
                              is_folder ? "folder" : "file", target)};
  }
  return fs::canonical(whole);
}

void bind_at(const std::string& source, const std::string& target) {
  require_of_machine(
      ::mount(source.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr) == 0,
      "mount " + target);
}

// The options and their defaults are Docker's. This may change `mount.is_read_only`.
DiskRoot mount_memory(HostMount& mount, mode_t mode = S_ISVTX | ACCESSPERMS) {
  static const std::set<std::string> kWithoutEffect = {
      "",        "defaults", "suid",        "nosuid",     "dev",  "nodev", "atime",
      "noatime", "relatime", "strictatime", "nodiratime", "sync", "async", "rprivate"};
  DiskRoot root{.kind = DiskRoot::Kind::kMemory, .is_of_layout = true, .can_change = true};
  std::string of_kernel = fmt::format("size=4g,nr_inodes=1m,mode={:o}", mode & ALLPERMS);
  unsigned long flags = MS_NOEXEC;
  std::istringstream options(mount.options);
  for (std::string option; std::getline(options, option, ',');) {
    const std::string name = option.substr(0, option.find('='));
    const std::string value = option.substr(std::min(name.size() + 1, option.size()));
    const auto number = parse_number<unsigned>(value.substr(0, value.find('%')));
    if (option == "ro" || option == "rw") {
      mount.is_read_only = option == "ro";
    } else if (option == "exec" || option == "noexec") {
      flags = option == "exec" ? 0 : MS_NOEXEC;
    } else if ((name == "uid" || name == "gid") && number) {
      (name == "uid" ? root.user : root.group) = *number;
    } else if (name == "size" && value.ends_with('%') && number) {
      of_kernel += fmt::format(",size={}", kMemoryBytes * *number / 100);
    } else if (name == "size" || name == "mode" || name == "nr_inodes") {
      of_kernel += "," + option;
    } else if (!kWithoutEffect.contains(option)) {
      throw Stopped{"cannot-start", fmt::format("cannot mount on {}: the option {} has no model; "
                                                "remove it",
                                                mount.target, option)};
    }
  }
  require_of_machine(::mount("tmpfs", mount.target.c_str(), "tmpfs", flags, of_kernel.c_str()) == 0,
                     fmt::format("mount {} with the options \"{}\"", mount.target, mount.options));
  return root;
}

// As a container gets it, whatever the image has under this name.
void replace_in_image(const std::string& source, const std::string& target, DiskRoots& roots) {
  if (fs::is_symlink(target)) fs::remove(target);
  const std::string path = make_mount_point(target, fs::is_directory(source));
  bind_at(source, path);
  roots.all[path + "/"] = {};
}

// A volume has the files of its image, also where another mount hides them.
bool begins_with_image(const HostMount& mount) {
  if (mount.image.empty()) return false;
  const images::FileTable& table = table_of_image(mount.image);
  return table.contains(mount.target) && S_ISDIR(table.at(mount.target).mode);
}

void copy_from_image(const HostMount& mount, const Descriptor& image, const std::string& folder) {
  const images::FileTable& table = table_of_image(mount.image);
  for (const auto& [path, facts] : std::ranges::subrange(table.find(mount.target), table.end())) {
    if (!path.starts_with(mount.target)) break;
    if (!(path + "/").starts_with(mount.target + "/") || S_ISFIFO(facts.mode)) continue;
    const fs::path to = folder + path.substr(mount.target.size());
    if (S_ISDIR(facts.mode)) {
      fs::create_directory(to);
    } else {
      fs::copy(image.path() + path, to, fs::copy_options::copy_symlinks);
    }
    if (!S_ISLNK(facts.mode)) fs::permissions(to, fs::perms(facts.mode & ALLPERMS));
    RealFile copy = find_file(to, /*follows_link=*/false);
    add_record(copy) = {.user = facts.user, .group = facts.group, .modified = facts.modified_ns};
  }
}

void check_mount(const HostMount& mount, const Descriptor& source) {
  const std::string target = (fs::path(mount.target) / "").lexically_normal();
  const auto refuse = [&](const std::string& text) {
    throw Stopped{"cannot-start", "cannot mount on " + mount.target + ": " + text};
  };
  if (!mount.target.starts_with('/')) refuse("the target must be an absolute path");
  if (target == "/" || target == "/dev/" || target.starts_with("/proc/") ||
      target.starts_with(kHostsFolder))
    refuse("the host needs that folder as it is; choose another target");
  if (source.get() >= 0 && fs::is_other(source.path()) && mount.source != "/dev/null")
    refuse(mount.source + " is neither a file nor a folder; leave out this mount");
}

}  // namespace

LayoutMounts::LayoutMounts(const Host& host) : host_(host), hosts_folder_(open_path(kHostsFolder)) {
  std::vector<HostMount> mounts = host.layout().mounts;
  std::ranges::stable_sort(mounts, {}, &HostMount::target);
  for (const HostMount& mount : mounts) {
    const bool is_volume = mount.kind != HostMount::Kind::kOfMachine;
    const bool has_image = is_volume && !mount.image.empty();
    if (has_image) table_of_image(mount.image);
    mounts_.push_back({mount, open_path(has_image   ? mount.image + images::kRootName
                                        : is_volume ? ""
                                                    : mount.source)});
    check_mount(mount, mounts_.back().source);
  }
}

std::string LayoutMounts::next_layers() {
  const std::string disk = fs::path(folder_of_host(host_.node)).filename();
  return fmt::format("{}/{}/{}/layout{}", hosts_folder_.path(), disk, kLayersOfHost, ++layers_);
}

void LayoutMounts::enter_image(DiskRoots& roots) {
  const std::string& image = host_.layout().image;
  DiskRoot& root = roots.all["/"] = {.kind = DiskRoot::Kind::kOverlay,
                                     .lower = open_path(image + images::kRootName),
                                     .is_of_layout = true,
                                     .table = &table_of_image(image)};
  const Descriptor devices = open_path("/dev"), system = open_path("/sys");
  require_of_machine(
      mount_overlay(kMountWorkplace, root, next_layers()) && ::chdir(kMountWorkplace) == 0,
      "mount the image " + image);
  if (!fs::is_directory(fs::symlink_status("proc"))) fs::remove("proc");
  fs::create_directory("proc");
  bind_at("/proc", "proc");
  require_of_machine(::mount(".", "/", nullptr, MS_MOVE, nullptr) == 0 && ::chroot(".") == 0,
                     "enter the image " + image);
  root.device = find_file("/").status.st_dev;
  roots.all["/proc/"] = {};
  replace_in_image(devices.path(), "/dev", roots);
  replace_in_image(system.path(), "/sys", roots);
  if (host_.is_container()) {
    for (const auto& [path, text] : name_files_of_container(host_.layout())) {
      const fs::path own = next_layers();
      require_of_machine(inputs::write_file(own, text), "write " + path);
      replace_in_image(own, path, roots);
      roots.all.at(path + "/").can_change = true;
    }
  } else {
    for (std::size_t i = 0; i < std::size(kNameFiles); ++i) {
      // The image keeps its own accounts.
      if (kNameFiles[i] != std::string_view("/etc/shadow"))
        replace_in_image(hosts_folder_.path() + "/" + name_file_of(i), kNameFiles[i], roots);
    }
  }
  if (host_.is_container()) std::ofstream("/.dockerenv").flush();
  fs::remove("/etc/hostname");
  std::ofstream("/etc/hostname") << host_.name() << "\n";
}

// Like Docker, it fills an empty volume when a host first mounts it.
std::string LayoutMounts::prepare_volume(const Opened& one) const {
  const std::string folder =
      hosts_folder_.path() + "/.volumes/_" + encode_percent(one.mount.source);
  const std::string files = folder + "/files";
  fs::create_directories(files);
  if (fs::create_directory(fmt::format("{}/{}", folder, host_.node)) && fs::is_empty(files) &&
      begins_with_image(one.mount))
    copy_from_image(one.mount, one.source, files);
  return files;
}

// The disk names the files of a volume by `target`, its path without links. An upgrade must keep
// it.
void LayoutMounts::check_place(const Opened& one, const std::string& target) const {
  if (one.mount.image.empty() || one.mount.image == host_.layout().image) return;
  const auto find = [&](const std::string& path, Word rules) {
    const Word how[] = {O_PATH | O_CLOEXEC, /*mode=*/0, kResolveInRoot | rules};
    const long found = ::syscall(kOpenat2, one.source.get(), path.c_str(), how, sizeof how);
    return RealFile(static_cast<int>(found)).status.st_ino;
  };
  if (find(one.mount.target, 0) == find(target, kResolveNoSymlinks)) return;
  throw Stopped{"cannot-start", "cannot keep the volume at " + one.mount.target +
                                    ": its links lead "
                                    "elsewhere in the second image; choose a target without links"};
}

// Of the mounts of one volume, the one that gives its files their paths on the disk. A start
// restores the files through it, and the volume begins with the image's files at its target.
const LayoutMounts::Opened& LayoutMounts::main_mount_of(const Opened& one) const {
  const auto rank = [](const HostMount& mount) {
    if (mount.image.empty()) return std::pair(!mount.is_read_only, false);
    const images::FileTable& table = table_of_image(mount.image);
    const auto inner = table.upper_bound(mount.target + "/");
    return std::pair(!mount.is_read_only,
                     inner != table.end() && inner->first.starts_with(mount.target + "/"));
  };
  if (one.mount.kind != HostMount::Kind::kOwn || one.mount.source.empty()) return one;
  const Opened* main = nullptr;
  for (const Opened& other : mounts_) {
    if (other.mount.kind != one.mount.kind || other.mount.source != one.mount.source) continue;
    if (main == nullptr || rank(other.mount) > rank(main->mount)) main = &other;
  }
  return *main;
}

// Files below an inner mount would have the paths of the volume's own on the disk.
void LayoutMounts::mount_again(HostMount& mount, const HostMount& main, DiskRoots& roots) const {
  mount.target = make_mount_point(mount.target, /*is_folder=*/true);
  check_mount(mount, Descriptor());
  for (const Opened& other : mounts_) {
    const std::string& inner = other.mount.target;
    if (!inner.starts_with(mount.target + "/") && !inner.starts_with(main.target + "/")) continue;
    throw Stopped{"cannot-start",
                  fmt::format("cannot mount on {}: it is inside the volume {}, which this service "
                              "mounts twice; mount that volume once, or choose another target",
                              inner, mount.source)};
  }
  if (mount.target == main.target) return;
  bind_at(main.target, mount.target);
  roots.all[mount.target + "/"] = {.kind = DiskRoot::Kind::kOverlay,
                                   .is_of_layout = true,
                                   .device = roots.all.at(main.target + "/").device,
                                   .same_as = main.target + "/"};
}

void LayoutMounts::mount_one(Opened& one, DiskRoots& roots) {
  const std::string source = one.source.path();
  const bool is_file = one.source.get() >= 0 && !fs::is_directory(source);
  const RealFile hidden = find_file(one.mount.target);
  const std::string target = make_mount_point(one.mount.target, !is_file);
  if (one.mount.kind == HostMount::Kind::kOwn) check_place(one, target);
  one.mount.target = target;
  check_mount(one.mount, one.source);  // a link may have led elsewhere
  DiskRoot root{.kind = DiskRoot::Kind::kOverlay, .is_of_layout = true};
  if (one.mount.kind == HostMount::Kind::kMemory) {
    const std::optional<LowerFile> facts = roots.lower_file(target, hidden.status);
    root = hidden.exists() ? mount_memory(one.mount, facts ? facts->mode : hidden.status.st_mode)
                           : mount_memory(one.mount);
  } else if (one.mount.kind == HostMount::Kind::kShared) {
    root.kind = DiskRoot::Kind::kShared;
    bind_at(prepare_volume(one), target);
  } else if (is_file && one.mount.source == "/dev/null") {
    root = {};
    bind_at(source, target);
  } else if (is_file) {
    // An overlay needs a folder.
    const std::string copy = next_layers();
    fs::create_directories(fs::path(copy).parent_path());
    root.can_change = !one.mount.is_read_only;
    if (root.can_change) fs::copy_file(source, copy);
    bind_at(one.mount.is_read_only ? source : copy, target);
  } else {
    if (one.mount.kind == HostMount::Kind::kOfMachine) {
      root.lower = std::move(one.source);
    } else if (begins_with_image(one.mount)) {
      root.lower = open_path(source + target);
      root.table = &table_of_image(one.mount.image);
    }
    require_of_machine(mount_overlay(target, root, next_layers()),
                       "mount " + one.mount.source + ", which must have no mounts in it");
  }
  ::mount("", target.c_str(), nullptr, MS_PRIVATE, nullptr);
  root.device = (is_file ? find_parent(target) : find_file(target)).status.st_dev;
  std::erase_if(roots.all, [&](const auto& hidden) {
    return hidden.first.starts_with(target + "/") && hidden.second.kind != DiskRoot::Kind::kOwn;
  });
  roots.all[target + "/"] = std::move(root);
}

void LayoutMounts::mount_all(DiskRoots& roots) {
  if (host_.has_image()) enter_image(roots);
  std::map<const Opened*, const Opened*> repeated;
  for (Opened& one : mounts_) {
    const Opened& main = main_mount_of(one);
    if (&main != &one) repeated[&one] = &main;
  }
  for (Opened& one : mounts_) {
    if (!repeated.contains(&one)) mount_one(one, roots);
  }
  for (Opened& one : mounts_) {
    if (repeated.contains(&one)) mount_again(one.mount, repeated.at(&one)->mount, roots);
  }
  if (roots.is_of_layout("/run")) {
    replace_in_image(hosts_folder_.path(), kHostsFolder, roots);
    HostMount lists{.target = make_mount_point(kProcLists, /*is_folder=*/true)};
    mount_memory(lists);
    roots.all[kProcLists] = {};
  }
  for (const Opened& one : mounts_) {
    require_of_machine(!one.mount.is_read_only || make_read_only(one.mount.target),
                       "protect " + one.mount.target);
  }
  if (host_.has_image() && host_.layout().container && host_.layout().container->is_read_only)
    require_of_machine(make_read_only("/"), "protect the root");
}

}  // namespace plumbline::supervisor
