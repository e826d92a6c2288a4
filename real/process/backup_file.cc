#include "real/process/backup_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "real/asio/posix_file.h"
#include "real/process/node_flags.h"

namespace plumbline::process {
namespace {

class BackupFile final : public machine::Snapshot {
 public:
  BackupFile(std::unique_ptr<real::Descriptor> file, std::uint64_t bytes)
      : file_(std::move(file)), bytes_(bytes) {}

  std::uint64_t bytes() const override { return bytes_; }
  Result<Bytes> read(Yield& /*yield*/, std::uint64_t offset, std::size_t most) override {
    Bytes piece(std::min<std::uint64_t>(most, bytes_ - offset), '\0');
    const auto count = real::read_at(*file_, offset, piece);
    if (!count) return count.error();
    if (*count < piece.size()) return invalid(file_->name() + " has changed while it was read");
    return piece;
  }

 private:
  std::unique_ptr<real::Descriptor> file_;
  const std::uint64_t bytes_;
};

}  // namespace

Result<std::shared_ptr<machine::Snapshot>> open_backup(const std::string& path,
                                                       const char* source) {
  const int number = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (number < 0) return invalid("--restore " + path + " cannot be read: " + std::strerror(errno));
  auto file = std::make_unique<real::Descriptor>(number, path);
  struct stat status {};
  if (::fstat(number, &status) != 0 || !S_ISREG(status.st_mode)) {
    return invalid("--restore " + path + " is no regular file; save " + source + " to one");
  }
  return std::shared_ptr<machine::Snapshot>(
      std::make_shared<BackupFile>(std::move(file), status.st_size));
}

}  // namespace plumbline::process
