#include "real/asio/posix_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <vector>

#include "real/asio/posix_error.h"

namespace plumbline::real {
namespace {

Error failed(const char* call, const Descriptor& file, int number) {
  return disk_error(std::string(call) + " " + file.name(), number);
}

// Bytes that found no space at a sync are lost like others.
Error sync_failed(const char* call, const Descriptor& file, int number) {
  Error error = failed(call, file, number);
  error.code = Errc::kIo;
  return error;
}

// Repeats `call` while a signal interrupts it.
template <class Call>
auto uninterrupted(Call call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

}  // namespace

Descriptor::~Descriptor() { ::close(number_); }

Result<std::unique_ptr<Descriptor>> open_plain(const std::string& name, int flags) {
  const int number = ::open(name.c_str(), flags | O_CLOEXEC | O_NOFOLLOW, 0640);
  if (number < 0) return disk_error("open " + name, errno);
  return std::make_unique<Descriptor>(number, name);
}

Result<std::size_t> read_at(const Descriptor& file, std::uint64_t offset, std::span<char> into) {
  std::size_t done = 0;
  while (done < into.size()) {
    const ssize_t got = uninterrupted([&] {
      return ::pread(file.number(), into.data() + done, into.size() - done,
                     static_cast<off_t>(offset + done));
    });
    if (got < 0) return failed("read", file, errno);
    if (got == 0) break;
    done += static_cast<std::size_t>(got);
  }
  return done;
}

bool read_from_cache(const Descriptor& file, std::uint64_t offset, std::span<char> into) {
  const iovec all{into.data(), into.size()};
  const ssize_t got = ::preadv2(file.number(), &all, 1, static_cast<off_t>(offset), RWF_NOWAIT);
  return got >= 0 && static_cast<std::size_t>(got) == into.size();
}

Status write_at(const Descriptor& file, std::uint64_t offset, BytesView bytes) {
  while (!bytes.empty()) {
    const ssize_t put = uninterrupted([&] {
      return ::pwrite(file.number(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    });
    if (put < 0) return failed("write", file, errno);
    if (put == 0) return failed("write", file, ENOSPC);
    offset += static_cast<std::uint64_t>(put);
    bytes.remove_prefix(static_cast<std::size_t>(put));
  }
  return {};
}

std::uint64_t write_zeros_ahead(const Descriptor& file, std::uint64_t from, std::uint64_t bytes) {
  // A longer write makes larger units in the page cache, which each later sync would have to pass.
  static constexpr std::array<char, 16 << 10> kZeros{};
  std::uint64_t at = (from + kZeros.size() - 1) / kZeros.size() * kZeros.size();
  if (::lseek(file.number(), static_cast<off_t>(at), SEEK_DATA) >= 0 || errno != ENXIO) return at;
  const Result<std::uint64_t> size = size_of(file);
  const std::uint64_t end = std::min(at + bytes, size ? *size : 0);
  while (at + kZeros.size() <= end && write_at(file, at, {kZeros.data(), kZeros.size()}))
    at += kZeros.size();
  return at;
}

// An interrupted sync has reported no error of the device yet, so asking again is not a retry of a
// failed one.
Status sync_data(const Descriptor& file) {
  if (uninterrupted([&] { return ::fdatasync(file.number()); }) == 0) return {};
  return sync_failed("sync", file, errno);
}

// Some file systems, such as the shared folders of VirtualBox, have no such call for directories,
// and keep names by their own rules.
Status sync_names(const Descriptor& directory) {
  if (uninterrupted([&] { return ::fsync(directory.number()); }) == 0) return {};
  if (errno == EINVAL || errno == EBADF) return {};
  return sync_failed("sync directory", directory, errno);
}

// Root does not go by f_bfree, because ext4 withholds some of those blocks from root too.
std::uint64_t free_bytes_beside(const Descriptor& file) {
  struct statvfs volume = {};
  // A file system without a size reports no blocks.
  if (::fstatvfs(file.number(), &volume) != 0 || volume.f_blocks == 0) return UINT64_MAX;
  return std::uint64_t{volume.f_bavail} * volume.f_frsize;
}

std::uint64_t used_bytes_beside(const Descriptor& file) {
  struct statvfs volume = {};
  if (::fstatvfs(file.number(), &volume) != 0 || volume.f_blocks == 0) return UINT64_MAX;
  return std::uint64_t{volume.f_blocks - volume.f_bfree} * volume.f_frsize;
}

static bool cannot_fit(const Descriptor& file, std::uint64_t size) {
  const auto has = size_of(file);
  return has && size > *has && size - *has > free_bytes_beside(file);
}

Status reserve(const Descriptor& file, std::uint64_t size) {
  if (size == 0) return {};
  // fallocate() takes all free space before it fails, and other writes fail meanwhile.
  if (cannot_fit(file, size)) return failed("allocate", file, ENOSPC);
  const auto length = static_cast<off_t>(size);
  if (uninterrupted([&] { return ::fallocate(file.number(), 0, 0, length); }) == 0) return {};
  if (errno != EOPNOTSUPP && errno != ENOSYS) return failed("allocate", file, errno);
  const auto now = size_of(file);
  if (!now) return now.error();
  return *now < size ? set_size(file, size) : Status{};
}

Status set_size(const Descriptor& file, std::uint64_t size) {
  const auto length = static_cast<off_t>(size);
  if (uninterrupted([&] { return ::ftruncate(file.number(), length); }) == 0) return {};
  return failed("truncate", file, errno);
}

Result<std::uint64_t> size_of(const Descriptor& file) {
  struct stat status;
  if (::fstat(file.number(), &status) != 0) return failed("stat", file, errno);
  return static_cast<std::uint64_t>(status.st_size);
}

Status sync_path(const std::string& directory) {
  const int number = ::open((directory + "/.").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (number < 0) return disk_error("open " + directory, errno);
  return sync_names(Descriptor(number, directory));
}

Status make_directories(const std::string& directory) {
  std::error_code failed;
  std::vector<std::string> parents;  // of the directories that are missing
  std::filesystem::path missing = std::filesystem::absolute(directory, failed);
  for (; !failed && !std::filesystem::exists(missing, failed); missing = missing.parent_path()) {
    parents.push_back(missing.parent_path().string());
  }
  std::filesystem::create_directories(directory, failed);
  if (!failed) {
    for (const std::string& parent : parents) {
      const Status synced = sync_path(parent);
      // One that this user may write but not read cannot be opened for a sync.
      if (!synced && ::access(parent.c_str(), R_OK) == 0) return synced;
    }
    return {};
  }
  std::error_code ignored;
  const auto there = std::filesystem::status(directory, ignored);
  // By a link, which the call above takes for something else.
  if (std::filesystem::is_directory(there)) return {};
  if (std::filesystem::exists(there)) {
    return Error{Errc::kInvalid, directory + " is not a directory"};
  }
  if (std::filesystem::is_symlink(directory, ignored)) {
    return Error{Errc::kInvalid, directory + " is a link to a missing file"};
  }
  return disk_error("make directory " + directory, failed.value());
}

}  // namespace plumbline::real
