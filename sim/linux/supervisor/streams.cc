#include "sim/linux/supervisor/streams.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "sim/linux/protocol/lines.h"
#include "sim/linux/supervisor/linux_numbers.h"

namespace plumbline::supervisor {
namespace {

FileKind classify(const std::string& path, const struct stat& file) {
  if (S_ISCHR(file.st_mode) && major(file.st_rdev) == 1) {  // /dev/null and its relatives
    const bool is_random = minor(file.st_rdev) == 8 || minor(file.st_rdev) == 9;
    return is_random ? FileKind::kRandom : FileKind::kNeverBlocks;
  }
  // Some kernels show an eventfd as an empty regular file.
  const bool has_bytes = S_ISREG(file.st_mode) && file.st_size > 0;
  if (has_bytes && file.st_nlink > 0) return FileKind::kNeverBlocks;
  if (S_ISFIFO(file.st_mode) || S_ISSOCK(file.st_mode)) return FileKind::kMayBlock;
  std::error_code error;
  const std::string name = std::filesystem::read_symlink(path, error);
  if (name.starts_with(std::string("/memfd:") + kNameOfRecords)) return FileKind::kRecords;
  if (has_bytes) return FileKind::kNeverBlocks;
  return name == "anon_inode:[signalfd]" ? FileKind::kSignals : FileKind::kMayBlock;
}

}  // namespace

StandardStreams::StandardStreams() {
  for (int i = 0; i < 3; ++i) {
    if (::pipe2(pipes_[i], O_CLOEXEC) != 0 || ::fstat(pipes_[i][0], &files_[i]) != 0) {
      throw Stopped{"cannot-start", fmt::format("cannot make a pipe: {}", std::strerror(errno))};
    }
  }
  ::fcntl(pipes_[0][1], F_SETFL, O_NONBLOCK);
  struct stat file{};
  ::stat(fmt::format("/proc/{}/fd/{}", ::getpid(), pipes_[0][0]).c_str(), &file);
  if (kind_of(file) != FileKind::kStdin) throw cannot_trace("/proc does not show this process");
}

StandardStreams::~StandardStreams() {
  for (const auto& ends : pipes_) {
    for (const int end : ends) ::close(end);
  }
}

OpenFile Streams::look_up(pid_t thread, int descriptor) const {
  if (const auto found = known_.find({thread, descriptor}); found != known_.end())
    return found->second;
  const std::string path = fmt::format("/proc/{}/fd/{}", thread, descriptor);
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0) return {};
  OpenFile found{classify(path, file), S_ISFIFO(file.st_mode) ? file.st_ino : 0,
                 S_ISSOCK(file.st_mode) ? file.st_ino : 0, S_ISCHR(file.st_mode)};
  for (const auto& [command, streams] : standard) {
    if (const auto kind = streams.kind_of(file)) found = {*kind, file.st_ino, 0, false, command};
  }
  return known_[{thread, descriptor}] = found;
}

std::shared_ptr<Descriptor> Streams::copy_of(pid_t process, int descriptor) {
  std::shared_ptr<Descriptor>& copy = copies_[{process, descriptor}];
  if (copy && copy->get() >= 0) return copy;
  const Descriptor owner(static_cast<int>(::syscall(kPidfdOpen, process, 0)));
  const long number = ::syscall(kPidfdGetfd, owner.get(), descriptor, 0);
  if (number < 0 && (errno != EBADF || owner.get() < 0))
    throw cannot_trace(fmt::format("pidfd_getfd: {}", std::strerror(errno)));
  return copy = std::make_shared<Descriptor>(static_cast<int>(number));
}

void Streams::forget_files() {
  known_.clear();
  copies_.clear();
}

std::optional<FileKind> StandardStreams::kind_of(const struct stat& file) const {
  for (int i = 0; i < 3; ++i) {
    if (file.st_dev == files_[i].st_dev && file.st_ino == files_[i].st_ino) return FileKind{i};
  }
  return std::nullopt;
}

bool StandardStreams::feed_input() {
  const ssize_t written = input_.empty() ? 0 : ::write(pipes_[0][1], input_.data(), input_.size());
  if (written > 0) input_.erase(0, written);
  if (!input_.empty() || !std::exchange(is_input_ending_, false)) return written > 0;
  ::close(std::exchange(pipes_[0][1], -1));
  return true;
}

std::size_t StandardStreams::bytes_in_pipe() const {
  int size = 0;
  ::ioctl(pipes_[0][0], FIONREAD, &size);
  return size;
}

std::string StandardStreams::take_input(std::size_t size_max) {
  std::string bytes(std::min(bytes_in_pipe(), size_max), '\0');
  if (!bytes.empty()) bytes.resize(std::max(::read(pipes_[0][0], bytes.data(), bytes.size()), 0L));
  return bytes;
}

void StandardStreams::add_output(std::string_view bytes) {
  constexpr std::size_t kLineMiBMax = 64;
  if (const std::size_t newline = bytes.rfind('\n'); newline != std::string_view::npos) {
    write_all(STDOUT_FILENO, output_.append(bytes, 0, newline + 1));
    output_.clear();
    bytes.remove_prefix(newline + 1);
  }
  if (output_.append(bytes).size() > kLineMiBMax << 20) {
    throw refused(fmt::format("write for a line of more than {} MiB", kLineMiBMax),
                  "end each message with a newline");
  }
}

}  // namespace plumbline::supervisor
