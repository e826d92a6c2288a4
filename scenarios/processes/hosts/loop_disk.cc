#include "scenarios/processes/hosts/loop_disk.h"

#include <fcntl.h>
#include <linux/loop.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>

#include "scenarios/processes/launch/namespaces.h"

namespace plumbline::harness {
namespace {

constexpr off_t kDiskBytes = off_t{4} << 30;
constexpr off_t kBlockBytes = 4096;
// EXT4_IOC_SHUTDOWN and EXT4_GOING_FLAGS_NOLOGFLUSH, which older kernel headers do not export.
// XFS has the same numbers.
constexpr unsigned long kShutDown = _IOR('X', 125, std::uint32_t);
constexpr std::uint32_t kWithoutFlush = 2;
// By default ext4 commits every 5 s, and syncs a file that replaces another. Both would hide a
// missing sync.
constexpr const char* kMountOptions = "commit=600,noauto_da_alloc,noinit_itable";
// No blocks are reserved, so the disk becomes full for root too.
constexpr const char* kMkfsOptions = "-m 0 -E lazy_journal_init=1,nodiscard";

Descriptor open_file(const std::filesystem::path& path, int flags) {
  return Descriptor(::open(path.c_str(), flags | O_CLOEXEC, 0600));
}

}  // namespace

Result<std::unique_ptr<LoopDisk>> LoopDisk::open(const std::string& folder,
                                                 std::filesystem::path mount_point) {
  return open(folder, std::move(mount_point), {"ext4", kMkfsOptions, kMountOptions, MS_LAZYTIME});
}

Result<std::unique_ptr<LoopDisk>> LoopDisk::open(const std::string& folder,
                                                 std::filesystem::path mount_point, Format format) {
  const std::string path = folder + "/image";
  const Descriptor image = open_file(path, O_RDWR | O_CREAT | O_EXCL);
  if (image.get() < 0 || ::unlink(path.c_str()) != 0 || ::ftruncate(image.get(), kDiskBytes) != 0)
    return system_failure("cannot create " + path);
  return open(image.get(), std::move(mount_point), std::move(format));
}

Result<std::unique_ptr<LoopDisk>> LoopDisk::open(int image, std::filesystem::path mount_point,
                                                 Format format) {
  const std::string mkfs = "mkfs." + format.type + " -q " + format.mkfs_options + " ";
  ::mkdir(mount_point.c_str(), 0755);
  std::unique_ptr<LoopDisk> disk(new LoopDisk(std::move(mount_point), std::move(format)));
  Status done = disk->attach(image);
  if (done) done = run_script(mkfs + disk->device_);
  if (done) done = disk->mount();
  if (!done) return done.error();
  return disk;
}

LoopDisk::~LoopDisk() { ::umount2(mount_point_.c_str(), MNT_DETACH); }

Status LoopDisk::attach(int image) {
  const Descriptor control = open_file("/dev/loop-control", O_RDWR);
  loop_config config{};
  config.fd = static_cast<std::uint32_t>(image);
  config.info.lo_flags = LO_FLAGS_AUTOCLEAR;
  // Another program may take the free device first.
  do {
    device_ = "/dev/loop" + std::to_string(::ioctl(control.get(), LOOP_CTL_GET_FREE));
    attached_ = open_file(device_, O_RDWR);
    if (attached_.get() >= 0 && ::ioctl(attached_.get(), LOOP_CONFIGURE, &config) == 0) return {};
  } while (errno == EBUSY);
  return system_failure("cannot set up " + device_);
}

Status LoopDisk::mount() {
  if (::mount(device_.c_str(), mount_point_.c_str(), format_.type.c_str(),
              MS_RELATIME | format_.mount_flags, format_.mount_options.c_str()) != 0)
    return system_failure("cannot mount " + device_);
  return {};
}

Status LoopDisk::lose_power() {
  if (!std::exchange(has_power_, false)) return {};
  // On a folder that is no longer our mount, the call would shut down another file system.
  const Descriptor root = open_file(mount_point_, O_RDONLY);
  struct stat folder{};
  struct stat device{};
  const bool is_ours = ::fstat(root.get(), &folder) == 0 &&
                       ::fstat(attached_.get(), &device) == 0 && folder.st_dev == device.st_rdev;
  if (!is_ours) return Error{Errc::kIo, device_ + " is no longer mounted"};
  if (::ioctl(root.get(), kShutDown, &kWithoutFlush) != 0)
    return system_failure("cannot shut down " + device_);
  return {};
}

Status LoopDisk::power_on(const std::function<void()>& while_unmounted) {
  // A process that another thread is starting has our open files for a moment.
  for (int tries = 500; ::umount(mount_point_.c_str()) != 0; ::usleep(10'000)) {
    if (errno != EBUSY || --tries == 0) return system_failure("cannot unmount " + device_);
  }
  if (while_unmounted) while_unmounted();
  const Status mounted = mount();
  has_power_ = mounted.ok();
  return mounted ? set_full(is_full_) : mounted;
}

Status LoopDisk::set_full(bool is_full) {
  is_full_ = is_full;
  if (!has_power_) return {};
  const Descriptor filler = open_file(mount_point_ / "filler", O_RDWR | O_CREAT);
  if (filler.get() < 0) return system_failure("cannot open the filler of " + device_);
  for (off_t step = kDiskBytes; is_full && step >= kBlockBytes;) {
    if (::fallocate(filler.get(), 0, ::lseek(filler.get(), 0, SEEK_END), step) != 0) step /= 2;
  }
  // Blocks are free only after a commit of the journal.
  if (is_full || (::ftruncate(filler.get(), 0) == 0 && ::fsync(filler.get()) == 0)) return {};
  return system_failure("cannot free space on " + device_);
}

}  // namespace plumbline::harness
