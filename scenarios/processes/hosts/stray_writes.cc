#include "scenarios/processes/hosts/stray_writes.h"

#include <fcntl.h>
#include <sys/fanotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>

#include "scenarios/processes/launch/host_folders.h"

namespace plumbline::harness {
namespace {

dev_t device_of(const std::string& path) {
  struct stat facts{};
  return ::stat(path.c_str(), &facts) == 0 ? facts.st_dev : 0;
}

bool is_of_kernel(const std::string& folder) {
  const std::string path = folder + "/";
  return path.starts_with("/proc/") || path.starts_with("/sys/") ||
         (path.starts_with("/dev/") && !path.starts_with("/dev/shm/"));
}

}  // namespace

void StrayWrites::watch(pid_t holder) {
  const std::string process = "/proc/" + std::to_string(holder);
  root_ = process + "/root";
  if (events_.get() < 0)
    events_ = Descriptor(
        ::fanotify_init(FAN_CLOEXEC | FAN_NONBLOCK, O_RDONLY | O_NONBLOCK | O_NOATIME | O_CLOEXEC));
  if (events_.get() < 0) {
    unwatched_ = {"any folder of the machine (this kernel refuses fanotify)"};
    return;
  }
  const std::vector<Mount> mounts = read_mounts(process + "/mounts");
  own_devices_.clear();
  for (const Mount& mount : mounts) {
    if (is_own_state(mount)) own_devices_.insert(device_of(root_ + mount.folder));
  }
  for (const Mount& mount : mounts) {
    const std::string path = root_ + mount.folder;
    if (!mount.is_writable || is_of_kernel(mount.folder) || own_devices_.contains(device_of(path)))
      continue;
    // It fails for a mount that another one hides, and the host cannot write there.
    ::fanotify_mark(events_.get(), FAN_MARK_ADD | FAN_MARK_MOUNT, FAN_MODIFY | FAN_CLOSE_WRITE,
                    AT_FDCWD, path.c_str());
  }
}

std::set<std::string> StrayWrites::take_written() {
  std::set<std::string> paths = unwatched_;
  std::array<fanotify_event_metadata, 64> events{};
  for (ssize_t size = sizeof events; size == sizeof events;) {
    size = ::read(events_.get(), events.data(), sizeof events);
    for (ssize_t i = 0; i < size / static_cast<ssize_t>(sizeof events[0]); ++i) {
      const Descriptor file(events.at(i).fd);
      struct stat facts{};
      if (::fstat(file.get(), &facts) != 0 || !S_ISREG(facts.st_mode) || facts.st_nlink == 0)
        continue;
      std::error_code gone;
      const std::string path = std::filesystem::read_symlink(file.path(), gone);
      if (!gone && !is_of_harness(path)) paths.insert(path);
    }
  }
  return paths;
}

std::set<std::string> StrayWrites::find_mapped() const {
  std::set<std::string> paths;
  std::error_code gone;
  for (const auto& process : std::filesystem::directory_iterator(root_ + "/proc", gone)) {
    if (process.path().filename().string().find_first_not_of("0123456789") != std::string::npos)
      continue;
    std::ifstream maps(process.path() / "maps");
    for (std::string range, rights, rest; std::getline(maps >> range >> rights, rest);) {
      const std::size_t slash = rest.find('/');
      if (!rights.ends_with('s') || rights[1] != 'w' || slash == std::string::npos) continue;
      const std::filesystem::path path = rest.substr(slash);
      if (std::filesystem::is_regular_file(root_ + path.string(), gone) && !is_of_harness(path) &&
          !own_devices_.contains(device_of(root_ + path.parent_path().string())))
        paths.insert(path);
    }
  }
  return paths;
}

}  // namespace plumbline::harness
