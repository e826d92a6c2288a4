#include "sim/linux/machine/namespaces.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>

#include "sim/linux/inputs/mounts.h"
#include "sim/linux/inputs/whole_file.h"
#include "sim/linux/machine/fixed_machine.h"
#include "sim/linux/machine/split_overlay.h"
#include "sim/linux/protocol/host_protocol.h"
#include "sim/linux/protocol/lines.h"
#include "sim/linux/protocol/socket_notes.h"
#include "sim/linux/supervisor/calls.h"
#include "sim/linux/supervisor/linux_numbers.h"
#include "sim/linux/supervisor/machine_probe.h"

namespace plumbline::supervisor {
namespace {

namespace fs = std::filesystem;

constexpr int kOfHost = CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC;
// Of mount_setattr; older headers lack these names.
constexpr int kRecursive = 0x8000;
constexpr std::uint64_t kReadOnly = 1;
constexpr std::uint64_t kNoDevices = 4;

void require(bool has_worked, const std::string& what) {
  if (has_worked) return;
  throw Stopped{"cannot-trace", fmt::format("cannot {} for simulated hosts: {}; {}", what,
                                            std::strerror(errno), remedy_for_namespaces())};
}

Descriptor hold(const char* path) {
  const int file = ::open(path, O_RDONLY | O_CLOEXEC);
  require(file >= 0, std::string("open ") + path);
  return Descriptor(file);
}

bool change_mounts(const fs::path& path, std::uint64_t set, std::uint64_t clear, int flags = 0) {
  const std::uint64_t attributes[] = {set, clear, MS_PRIVATE, 0};
  return ::syscall(kMountSetattr, AT_FDCWD, path.c_str(), flags, attributes, sizeof attributes) ==
         0;
}

bool bind_mount(const fs::path& from, const fs::path& to) {
  return ::mount(from.c_str(), to.c_str(), nullptr, MS_BIND | MS_REC, nullptr) == 0;
}

// Mounts an empty folder. Relative paths then lead to what it hides.
void cover(const std::string& folder, const std::string& mode) {
  const std::string options = "size=4g,nr_inodes=1m,mode=" + mode;
  require(::chdir(folder.c_str()) == 0 &&
              ::mount("tmpfs", folder.c_str(), "tmpfs", 0, options.c_str()) == 0,
          "mount " + folder);
}

std::set<fs::path> hidden_names() {
  std::set<fs::path> names;
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(".", error))
    names.insert(entry.path().filename());
  return names;
}

// Shows a hidden file or folder again, unless it has gone meanwhile.
void uncover(const fs::path& folder, const fs::path& name) {
  std::error_code error;
  if (fs::is_symlink(name, error)) return fs::copy_symlink(name, folder / name, error);
  if (fs::is_socket(name, error) || fs::is_fifo(name, error)) return;
  if (fs::is_directory(name, error)) {
    fs::create_directory(folder / name, error);
  } else {
    inputs::write_file(folder / name, "");
  }
  bind_mount(name, folder / name);
}

void mount_devices() {
  cover("/dev", "755");
  for (const std::string name : {"null", "zero", "full", "random", "urandom", "tty"}) {
    uncover("/dev", name);
    change_mounts("/dev/" + name, 0, kNoDevices);
  }
  fs::create_directory("/dev/shm");
  bind_mount("shm", "/dev/shm");
  fs::create_symlink("/proc/self/fd", "/dev/fd");
  for (int i = 0; const char* name : {"/dev/stdin", "/dev/stdout", "/dev/stderr"})
    fs::create_symlink(fmt::format("/proc/self/fd/{}", i++), name);
}

// A process may change its own files in /proc, but not the settings of the kernel.
void mount_kernel_files(bool has_containers) {
  require(change_mounts("/proc", 0, kReadOnly), "mount /proc");
  for (const std::string name : {"sys", "sysrq-trigger", "irq", "bus", "fs", "acpi", "scsi"}) {
    const std::string path = "/proc/" + name;
    require(!fs::exists(path) || (bind_mount(path, path) && change_mounts(path, kReadOnly, 0)),
            "protect " + path);
  }
  cover("/sys", "755");
  for (const auto& [path, text] : fixed_kernel_files()) {
    if (!path.starts_with("/sys/")) continue;
    fs::create_directories(fs::path(path).parent_path());
    inputs::write_file(path, text + "\n");
  }
  if (!has_containers) return;
  fs::create_directories(kCgroupFolder);
  for (const auto& [name, text] : cgroup_files()) inputs::write_file(kCgroupFolder + name, "");
}

// Packages expect their folders in /run, such as /run/postgresql.
void mount_run(std::int64_t servers) {
  cover("/run", "755");
  for (std::error_code error; const fs::path& name : hidden_names()) {
    if (fs::is_symlink(name, error) || name == "media") uncover("/run", name);
    if (fs::is_directory(name, error)) fs::create_directory("/run" / name, error);
  }
  fs::create_directory(kHostsFolder);
  cover(kHostsFolder, "755");
  require(::mount("", kHostsFolder, nullptr, MS_SHARED, nullptr) == 0, "share a mount");
  for (std::int64_t node = 1; node <= servers; ++node) {
    fs::create_directory(folder_of_host(node));
    cover(folder_of_host(node), "755");
    fs::create_directory(folder_of_host(node) + "/data");
  }
}

// The folder becomes writable and keeps its files, among which may be the script or the server.
void mount_temporary(const std::string& folder) {
  DiskRoot shared{DiskRoot::Kind::kOverlay, hold(folder.c_str())};
  mount_machine_folder(folder, shared, layers_of_shared(folder));
}

// `su` needs an entry for its user, and only the real root could read the machine's.
std::string accounts_without_passwords() {
  std::string text;
  std::ifstream users("/etc/passwd");
  for (std::string line; std::getline(users, line);)
    text += line.substr(0, line.find(':')) + ":*:::::::\n";
  return text;
}

void mount_names(const std::vector<HostLayout>& servers) {
  std::string hosts = "127.0.0.1 localhost\n192.0.2.254 clients\n";
  for (const HostLayout& one : servers)
    hosts += fmt::format("{} {}\n", dotted(one.address), fmt::join(one.names, " "));
  const std::string texts[] = {hosts, "passwd: files\ngroup: files\nhosts: files\n", "",
                               accounts_without_passwords()};
  for (int i = 0; const std::string path : kNameFiles) {
    const std::string own = fmt::format("{}/{}", kHostsFolder, name_file_of(i));
    require(inputs::write_file(own, texts[i++]) && (!fs::exists(path) || bind_mount(own, path)),
            "mount " + path);
  }
}

}  // namespace

std::string layers_of_shared(const std::string& folder) {
  return fmt::format("{}/{}{}", kHostsFolder, kSharedLayers, folder);
}

void become_root() {
  require(inputs::enter_user_namespace(kOfHost, 0, 0), "create a user namespace");
  ::umask(022);
  // The supervisor holds copies of the descriptors of all hosts.
  rlimit files{};
  ::getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max = std::min<rlim_t>(files.rlim_max, 16'384);
  ::setrlimit(RLIMIT_NOFILE, &files);
}

void leave_machine(const std::vector<HostLayout>& servers) {
  require(::unshare(CLONE_NEWNS) == 0 && change_mounts("/", kReadOnly | kNoDevices, 0, kRecursive),
          "create a user namespace");
  mount_devices();
  mount_kernel_files(std::ranges::any_of(servers, [](auto& one) { return !!one.container; }));
  mount_run(std::ssize(servers));
  for (const std::string& folder : temporary_folders()) mount_temporary(folder);
  mount_names(servers);
}

void show_checkout(const inputs::FolderView& view) {
  std::error_code ignored;
  if (!view.moves() || fs::equivalent(view.real, view.shown, ignored)) return;
  // This works only in the folders that belong to the run, such as /tmp, and keeps them writable.
  fs::create_directories(view.shown, ignored);
  require(inputs::mount_view(view), "mount " + view.shown);
}

bool make_read_only(const std::string& path) { return change_mounts(path, kReadOnly, 0); }

void while_writable(const std::string& path, const std::function<void()>& work) {
  const bool is_lifted =
      ::access(path.c_str(), W_OK) != 0 && errno == EROFS && change_mounts(path, 0, kReadOnly);
  work();
  require(!is_lifted || make_read_only(path), "protect " + path);
}

Namespaces::Namespaces()
    : namespaces_{hold("/proc/self/ns/mnt"), hold("/proc/self/ns/net"), hold("/proc/self/ns/ipc")},
      root_(hold("/")) {}

void Namespaces::enter() const {
  for (const Descriptor& file : namespaces_)
    require(::setns(file.get(), 0) == 0, "enter a namespace");
}

void Namespaces::enter_new_host() const {
  enter();
  require(::unshare(kOfHost) == 0, "create namespaces");
  // Shared memory has only files. A folder there may have the script or the server.
  cover("/dev/shm", "1777");
  for (std::error_code error; const fs::path& name : hidden_names()) {
    if (fs::is_directory(name, error)) uncover("/dev/shm", name);
  }
}

void Namespaces::enter_with_own_mounts() const {
  enter();
  require(::unshare(CLONE_NEWNS) == 0, "create a namespace");
}

std::string Namespaces::root() const {
  return fmt::format("/proc/{}/fd/{}", ::getpid(), root_.get());
}

}  // namespace plumbline::supervisor
