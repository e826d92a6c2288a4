#include "real/harness/hosts/host_folders.h"

#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include <filesystem>
#include <set>

#include "real/harness/hosts/network_scripts.h"
#include "real/harness/launch_command.h"

namespace plumbline::harness {
namespace {

// A short path that every user can enter. Other programs see only an empty folder.
constexpr const char* kHostsFolder = "/run/plumbline-hosts";

// A JVM reads its limits from the groups, which a new /sys would hide.
constexpr const char* kFurnishHost = R"(
mount --make-rslave /
mount -t proc proc /proc
echo $name >/proc/sys/kernel/hostname
mkdir -m 1777 $tmp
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
for folder; do
  own=$changes/$((count += 1))
  mkdir -p $own/upper $own/work
  chown --reference="$folder" $own/upper; chmod --reference="$folder" $own/upper
  sync -f $own
  cd "$folder"
  mount -t overlay -o lowerdir=.,upperdir=$own/upper,workdir=$own/work own "$folder"
done)";

// A command that makes the outermost of these folders the arguments of the shell.
Result<std::string> set_folders(const std::vector<std::string>& folders) {
  const std::set<std::string> needed = {"/", "/dev", "/etc", "/proc", "/run", "/sys", "/usr"};
  std::set<std::string> sorted;
  for (const std::string& folder : folders) {
    std::error_code missing;
    const std::string whole = std::filesystem::canonical(folder, missing);
    const std::string head = "HOST_FOLDERS has " + folder;
    if (!folder.starts_with('/') || !std::filesystem::is_directory(whole, missing))
      return Error{Errc::kInvalid,
                   head + ", which is no absolute path of a folder; create it, or name its parent"};
    if (needed.contains(whole))
      return Error{Errc::kInvalid, head + ", which the hosts need as it is; name a folder in it"};
    sorted.insert(whole + "/");
  }
  std::string command = "set --";
  for (std::string outer = "/dev/shm/"; const std::string& folder : sorted) {
    if (!folder.starts_with(outer)) command += " " + quote_for_shell(outer = folder);
  }
  return command;
}

}  // namespace

std::string host_folder(NodeId node) { return kHostsFolder + ("/" + scenarios::name_of(node)); }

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
  return host.run_on_host("name=" + scenarios::name_of(node) + " tmp=" + host_tmpdir(node) +
                          " sys=" + host_folder(node) + "-sys" + kFurnishHost);
}

Status mount_own_state(const Namespaces& host, NodeId node,
                       const std::vector<std::string>& folders) {
  const Result<std::string> arguments = set_folders(folders);
  if (!arguments) return arguments.error();
  return host.run_on_host(*arguments + "; count=0 changes=" + host_changes(node) + kMountOwnState);
}

Status unmount_own_state(const Namespaces& host, const std::vector<std::string>& folders) {
  const Result<std::string> arguments = set_folders(folders);
  if (!arguments) return arguments.error();
  return host.run_on_host(*arguments +
                          R"(; umount --no-canonicalize --lazy /dev/shm "$@"; ipcrm --all)");
}

void remove_host_folders() {
  ::umount2("/etc/hosts", MNT_DETACH);
  ::umount2(kHostsFolder, MNT_DETACH);
}

}  // namespace plumbline::harness
