#include "real/plumbd/waiting_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstddef>
#include <cstdio>
#include <thread>

namespace plumbline::process {
namespace {

constexpr std::size_t kWaitingFileBytesMax = 64 << 10;
constexpr std::chrono::milliseconds kReadWaitingFileEvery(50);
constexpr int kWaitingFileReadsMax = 200;

}  // namespace

void WaitingFile::write(const wire::Status& status) {
  std::string bytes = status.SerializeAsString();
  if (bytes == written_) return;
  const std::string aside = name_ + ".new";
  auto file = real::open_plain(aside, O_WRONLY | O_CREAT | O_TRUNC);
  if (!file || ::flock((*file)->number(), LOCK_EX | LOCK_NB) != 0 ||
      !real::write_at(**file, 0, bytes) || std::rename(aside.c_str(), name_.c_str()) != 0)
    return;
  locked_ = std::move(*file);
  written_ = std::move(bytes);
}

void WaitingFile::remove() {
  if (locked_) ::unlink(name_.c_str());
  locked_.reset();
  written_.clear();
}

std::optional<wire::Status> WaitingFile::read() const {
  wire::Status status;
  for (int reads = 0; reads < kWaitingFileReadsMax; ++reads) {
    const int number = ::open(name_.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (number < 0) return std::nullopt;
    const real::Descriptor file(number, name_);
    if (::flock(number, LOCK_SH | LOCK_NB) == 0) {
      struct stat found = {};
      const bool is_replaced = ::fstat(number, &found) == 0 && found.st_nlink == 0;
      if (is_replaced) continue;
      return std::nullopt;
    }
    std::string bytes(kWaitingFileBytesMax, '\0');
    const Result<std::size_t> size = real::read_at(file, 0, bytes);
    if (!size || !status.ParseFromArray(bytes.data(), static_cast<int>(*size))) return std::nullopt;
    if (!status.waits_for().empty()) break;
    std::this_thread::sleep_for(kReadWaitingFileEvery);
  }
  return status;
}

}  // namespace plumbline::process
