#include "tests/sim/file_systems/device.h"

#define FUSE_USE_VERSION 31

#include <fcntl.h>
#include <fmt/format.h>
#include <fuse3/fuse.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <stdexcept>
#include <string>
#include <utility>

namespace plumbline::oracle {
namespace {

// Below 512 MiB, ext4 would get blocks of 1 KiB.
constexpr off_t kDeviceBytes = off_t{1} << 30;

Device& present_device() { return *static_cast<Device*>(::fuse_get_context()->private_data); }

int result_of(ssize_t count) { return count < 0 ? -errno : static_cast<int>(count); }

// Each block of metadata has other bytes, such as those of a checksum.
bool has_only_letters(std::span<const char> bytes) {
  const auto is_letter = [](char byte) { return byte >= 'a' && byte <= 'z'; };
  return std::ranges::any_of(bytes, is_letter) &&
         std::ranges::all_of(bytes, [&](char byte) { return byte == 0 || is_letter(byte); });
}

}  // namespace

Device::Device(const std::filesystem::path& path) : newest_(::memfd_create("device", MFD_CLOEXEC)) {
  if (::ftruncate(newest_.get(), kDeviceBytes) != 0 || !std::ofstream(path))
    throw std::runtime_error("cannot create " + path.string());
  std::promise<pid_t> mounted;
  std::future<pid_t> future = mounted.get_future();
  server_ = std::thread(&Device::serve, this, path, std::move(mounted));
  const pid_t thread = future.get();
  if (thread == 0) {
    server_.join();
    throw std::runtime_error("cannot mount a file system of FUSE on " + path.string());
  }
  const std::string mount = fmt::format("/proc/self/task/{}/root{}", thread, path.string());
  file_ = Descriptor(::open(mount.c_str(), O_RDWR | O_CLOEXEC));
  if (file_.get() >= 0) return;
  server_.detach();  // it gets no request that would end it
  throw std::runtime_error("cannot open " + mount);
}

Device::~Device() {
  file_ = Descriptor();
  server_.join();
}

// `mounted` gets the id of this thread, or 0.
void Device::serve(const std::filesystem::path& path, std::promise<pid_t> mounted) {
  fuse_operations calls{};
  calls.getattr = [](const char*, struct stat* status, fuse_file_info*) {
    status->st_mode = S_IFREG | 0600;
    status->st_nlink = 1;
    status->st_size = kDeviceBytes;
    return 0;
  };
  calls.open = [](const char*, fuse_file_info* file) {
    file->direct_io = 1;
    return 0;
  };
  calls.read = [](const char*, char* into, std::size_t count, off_t offset, fuse_file_info*) {
    return result_of(::pread(present_device().newest_.get(), into, count, offset));
  };
  calls.write = [](const char*, const char* bytes, std::size_t count, off_t offset,
                   fuse_file_info*) { return present_device().write({bytes, count}, offset); };
  // A loop device calls this only to discard a range, or to write zeros.
  calls.fallocate = [](const char*, int, off_t offset, off_t count, fuse_file_info*) {
    return present_device().clear(offset, count);
  };
  calls.fsync = [](const char*, int, fuse_file_info*) { return present_device().flush(); };
  calls.release = [](const char*, fuse_file_info*) {
    ::fuse_exit(::fuse_get_context()->fuse);
    return 0;
  };

  // If the process is killed, its other threads may wait in the kernel for an answer. So this one
  // shares no descriptors and mounts with them: its end closes the connection, which wakes them.
  if (::unshare(CLONE_FILES | CLONE_NEWNS) != 0) return mounted.set_value(0);
  fuse_args arguments{};
  ::fuse_opt_add_arg(&arguments, "crash_oracle");
  fuse* const server = ::fuse_new(&arguments, &calls, sizeof calls, this);
  ::fuse_opt_free_args(&arguments);
  const bool is_mounted = server != nullptr && ::fuse_mount(server, path.c_str()) == 0;
  mounted.set_value(is_mounted ? ::gettid() : 0);
  if (is_mounted) {
    ::fuse_loop(server);
    ::fuse_unmount(server);
  }
  if (server != nullptr) ::fuse_destroy(server);
}

void Device::set_seed(std::uint64_t seed) {
  const std::scoped_lock lock(mutex_);
  random_.seed(seed);
}

void Device::begin_errors(Share stored) {
  const std::scoped_lock lock(mutex_);
  errors_ = stored;
  has_failed_ = false;
}

void Device::end_errors() {
  const std::scoped_lock lock(mutex_);
  errors_.reset();
}

Device::Sector Device::read_sector(off_t offset) const {
  Sector sector{};
  if (::pread(newest_.get(), sector.data(), kSectorBytes, offset) != kSectorBytes)
    throw std::runtime_error(fmt::format("cannot read the device at {}", offset));
  return sector;
}

int Device::store(std::span<const char> bytes, off_t offset) {
  std::vector<Sector> before(bytes.size() / kSectorBytes);
  if (offset % kSectorBytes != 0 ||
      ::pread(newest_.get(), before.data(), before.size() * kSectorBytes, offset) !=
          std::ssize(bytes))
    return -EINVAL;
  for (off_t i = 0; i < std::ssize(before); ++i)
    unflushed_[offset + i * kSectorBytes].push_back(before[i]);
  return result_of(::pwrite(newest_.get(), bytes.data(), bytes.size(), offset));
}

int Device::write(std::span<const char> bytes, off_t offset) {
  const std::scoped_lock lock(mutex_);
  if (!errors_ || !has_only_letters(bytes)) return store(bytes, offset);
  const bool is_first = !std::exchange(has_failed_, true);
  if (!is_first && errors_ != Share::kNothing && random_() % 2 == 0) return store(bytes, offset);
  for (off_t at = 0; at < std::ssize(bytes); at += kSectorBytes) {
    if (errors_ == Share::kAll || (errors_ == Share::kSome && random_() % 2 == 0))
      store(bytes.subspan(at, kSectorBytes), offset + at);
  }
  return -EIO;
}

// A device may save any write at once. This one does so with zeros, of which mkfs writes many.
int Device::clear(off_t offset, off_t count) {
  const std::scoped_lock lock(mutex_);
  if (!has_power_) return -EIO;
  unflushed_.erase(unflushed_.lower_bound(offset), unflushed_.lower_bound(offset + count));
  return result_of(
      ::fallocate(newest_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, count));
}

int Device::flush() {
  const std::scoped_lock lock(mutex_);
  if (has_power_) unflushed_.clear();
  return 0;
}

void Device::lose_power(Share kept) {
  const std::scoped_lock lock(mutex_);
  has_power_ = false;
  if (kept == Share::kAll) unflushed_.clear();
  if (kept != Share::kSome) return;
  for (auto& [offset, versions] : unflushed_) {
    versions.push_back(read_sector(offset));
    std::swap(versions.front(), versions[random_() % versions.size()]);
  }
}

void Device::power_on() {
  const std::scoped_lock lock(mutex_);
  for (const auto& [offset, versions] : std::exchange(unflushed_, {})) {
    if (::pwrite(newest_.get(), versions.front().data(), kSectorBytes, offset) != kSectorBytes)
      throw std::runtime_error(fmt::format("cannot write the device at {}", offset));
  }
  has_power_ = true;
}

}  // namespace plumbline::oracle
