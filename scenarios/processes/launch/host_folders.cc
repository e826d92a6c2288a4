#include "scenarios/processes/launch/host_folders.h"

#include <mntent.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>

#include "scenarios/processes/launch/launch_command.h"
#include "scenarios/processes/launch/network_scripts.h"
#include "sim/linux/inputs/mounts.h"

namespace plumbline::harness {
namespace {

// A short path that every user can enter. Other programs see only an empty folder.
constexpr const char* kHostsFolder = "/run/plumbline-hosts";
constexpr std::array kTemporaryFolders = {"/tmp", "/var/tmp"};

// A JVM reads its limits from the groups, which a new /sys would hide.
constexpr const char* kFurnishHost = R"(
mount --make-rslave /
mount -t proc proc /proc
echo $name >/proc/sys/kernel/hostname
mkdir $sys
mount -t sysfs sysfs $sys
[ ! -d /sys/fs/cgroup ] || mount --rbind /sys/fs/cgroup $sys/fs/cgroup
mount --rbind $sys /sys)";

// Shared memory has only files. A folder there may have the script or the program, and stays
// shared.
constexpr const char* kMountOwnState = R"(
cd /dev/shm
mount -t tmpfs -o mode=1777 shm /dev/shm
for kept in */; do
  mkdir "/dev/shm/$kept"
  mount --no-canonicalize --rbind "./$kept" "/dev/shm/$kept" 2>/dev/null || rmdir "/dev/shm/$kept"
done
mkdir -p -m 1777 $tmp
sync -f $tmp
overlay() {
  own=$changes/$((count += 1))
  mkdir -p $own/upper $own/work
  chown --reference="$2" $own/upper; chmod --reference="$2" $own/upper
  sync -f $own
  cd "$2"
  mount -t overlay -o lowerdir=.,upperdir=$own/upper,workdir=$own/work "$1" "$2"
}
for folder; do overlay host-folder "$folder"; done
temporary() {
  top=$1; shift
  overlay host-temporary "$top" 2>/dev/null || return 0
  for kept; do mount --no-canonicalize --rbind "./${kept#"$top"/}" "$kept" 2>/dev/null || :; done
})";

// The temporary folders were mounted last, if Linux has allowed it.
constexpr const char* kUnmountOwnState = R"(
for top in /tmp /var/tmp; do
  if grep -q "^host-temporary $top " /proc/mounts; then umount --no-canonicalize --lazy $top; fi
done
umount --no-canonicalize --lazy /dev/shm "$@"
ipcrm --all)";

// Each of `folders` ends with a slash. Returns the outermost ones as words of the shell.
std::string outermost_of(const std::set<std::string>& folders) {
  std::string words;
  for (std::string outer = "/dev/shm/"; const std::string& folder : folders) {
    if (folder.starts_with(outer) || folder.starts_with("/dev/shm/")) continue;
    outer = folder;
    words += " " + quote_for_shell(folder.substr(0, folder.size() - 1));
  }
  return words;
}

// The real paths of HOST_FOLDERS, each with a slash at its end.
Result<std::set<std::string>> resolve_folders(const std::vector<std::string>& folders) {
  std::set<std::string> sorted;
  for (const std::string& folder : folders) {
    const Result<std::string> whole = inputs::resolve_host_folder(folder);
    if (!whole) return whole.error();
    sorted.insert(*whole + "/");
  }
  return sorted;
}

// Calls `temporary` of kMountOwnState for each such folder that HOST_FOLDERS does not cover. An
// overlay hides the mounts in its folder, so these are mounted again, like the shared folders.
std::string mount_temporaries(const std::set<std::string>& host_folders,
                              const std::vector<std::string>& shared) {
  std::set<std::string> kept = host_folders;
  std::error_code missing;
  for (const std::string& folder : shared)
    kept.insert(std::filesystem::canonical(folder, missing).string() + "/");
  for (const Mount& mount : read_mounts("/proc/thread-self/mounts"))
    kept.insert(mount.folder + "/");
  std::string commands;
  for (const std::string top : kTemporaryFolders) {
    const std::string prefix = top + "/";
    const auto covers = [&](const std::string& folder) { return prefix.starts_with(folder); };
    if (std::filesystem::canonical(top, missing) != top ||
        std::ranges::any_of(host_folders, covers))
      continue;
    std::set<std::string> inside = kept;
    std::erase_if(inside, [&](const auto& one) { return covers(one) || !one.starts_with(prefix); });
    commands += "\ntemporary " + top + outermost_of(inside);
  }
  return commands;
}

}  // namespace

std::string folder_of_hosts() { return kHostsFolder; }

std::string host_folder(NodeId node) { return kHostsFolder + ("/" + scenarios::name_of(node)); }

std::vector<Mount> read_mounts(const std::string& table) {
  std::vector<Mount> mounts;
  FILE* const file = ::setmntent(table.c_str(), "re");
  if (file == nullptr) return mounts;
  std::array<char, 16 << 10> line{};
  for (mntent one{}; ::getmntent_r(file, &one, line.data(), line.size()) != nullptr;)
    mounts.push_back({one.mnt_fsname, one.mnt_dir, ::hasmntopt(&one, MNTOPT_RW) != nullptr});
  ::endmntent(file);
  return mounts;
}

bool is_own_state(const Mount& mount) {
  return mount.source == "host-folder" || mount.source == "host-temporary" ||
         mount.folder == "/dev/shm" || mount.folder.starts_with(kHostsFolder + std::string("/n"));
}

bool is_of_harness(const std::string& path) {
  const std::filesystem::path whole = path;
  return (whole.parent_path() == kHostsFolder && path.ends_with("-clock")) ||
         path.starts_with(folder_of_hosts() + "/plumbline-records-");
}

Status leave_machine(std::int64_t hosts) {
  if (::unshare(CLONE_NEWNET | CLONE_NEWNS) != 0 ||
      ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0)
    return system_failure("cannot create namespaces");
  ::mkdir(kHostsFolder, 0755);
  // It is shared, so that a disk without power is unmounted on all hosts too.
  if (::mount("hosts", kHostsFolder, "tmpfs", 0, "mode=755") != 0 ||
      ::mount("none", kHostsFolder, nullptr, MS_SHARED, nullptr) != 0)
    return system_failure(std::string("cannot mount ") + kHostsFolder);
  std::string names;
  for (NodeId node(1); node.value <= hosts; ++node.value)
    names += host_address(node) + " " + scenarios::name_of(node) + "\n";
  return run_script(bridge_script() + "\ncd " + kHostsFolder + "\numask 022\nprintf '" + names +
                    "' | cat - /etc/hosts >names\nmount --bind names /etc/hosts");
}

Status furnish_host(const Namespaces& host, NodeId node) {
  return host.run_on_host("name=" + scenarios::name_of(node) + " sys=" + host_folder(node) +
                          "-sys" + kFurnishHost);
}

Status mount_own_state(const Namespaces& host, NodeId node, const std::vector<std::string>& folders,
                       const std::vector<std::string>& shared) {
  const Result<std::set<std::string>> own = resolve_folders(folders);
  if (!own) return own.error();
  return host.run_on_host("set --" + outermost_of(*own) +
                          "; count=0 changes=" + host_changes(node) + " tmp=" + host_tmpdir(node) +
                          kMountOwnState + mount_temporaries(*own, shared));
}

Status unmount_own_state(const Namespaces& host, const std::vector<std::string>& folders) {
  const Result<std::set<std::string>> own = resolve_folders(folders);
  if (!own) return own.error();
  return host.run_on_host("set --" + outermost_of(*own) + kUnmountOwnState);
}

void remove_host_folders() {
  ::umount2("/etc/hosts", MNT_DETACH);
  ::umount2(kHostsFolder, MNT_DETACH);
}

}  // namespace plumbline::harness
