#include "real/plumbd/backup_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "nodes/replica/origin_file.h"
#include "nodes/service/backup/archive.h"
#include "real/asio/directory_view.h"
#include "real/asio/posix_file.h"
#include "real/plumbd/log_line.h"
#include "real/plumbd/node_defaults.h"
#include "real/plumbd/node_flags.h"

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
  struct stat status{};
  if (::fstat(number, &status) != 0 || !S_ISREG(status.st_mode)) {
    return invalid("--restore " + path + " is no regular file; save " + source + " to one");
  }
  return std::shared_ptr<machine::Snapshot>(
      std::make_shared<BackupFile>(std::move(file), status.st_size));
}

bool is_left_over(const std::string& path, const std::string& data) {
  if (::access(path.c_str(), F_OK) == 0 || errno != ENOENT) return false;
  const auto view = real::DirectoryView::open(data, nullptr);
  Disk* const store = view ? view->place().store : nullptr;
  if (store == nullptr) return false;
  const wire::OriginFile file = replica::read_origin_file(Yield::never(), *store);
  // A ring has no such file. It refuses an interrupted restore when it opens its rows.
  const bool is_ring = owner_of_directory(data).value_or(directory::Owner()).store == "ring";
  if (!is_ring && (file.origin().backup() == 0 || file.is_restoring())) return false;
  log_line("warning", "--restore " + path + " is ignored: the file is gone, and " + data +
                          " has a store already");
  return true;
}

Result<ReplicaSettings> with_backup_for_one(Result<ReplicaSettings> settings,
                                            const std::optional<std::string>& path) {
  if (!settings || !path || is_left_over(*path, settings->data)) return settings;
  // check_bootstrap() has the rules for the other commands.
  const bool bootstraps = !settings->bootstrap.is_init && !settings->bootstrap.waits();
  if (bootstraps && (settings->options.join || settings->joining)) {
    return invalid(
        "--restore starts a store of one member; a node with --join or --join-to receives its data "
        "from that member, so start it without --restore");
  }
  if (const auto& members = settings->options.members; bootstraps && members.size() > 1) {
    // All nodes must name the same one. Otherwise each would restore a store of its own.
    const std::string first =
        std::to_string(std::ranges::min(members, {}, &replica::Member::node).node.value);
    return invalid("--restore starts a store of one member; restore only on node " + first +
                   ", with --members " + first +
                   ". Start each other node with --join-to and without --restore");
  }
  const auto backup = open_backup(*path, "the backup");
  if (!backup) return backup.error();
  settings->backup = *backup;
  return settings;
}

std::string store_of_backup(const std::string& path) {
  constexpr std::size_t kBeginningBytes = 256;
  const auto file = open_backup(path, "the backup");
  const Result<Bytes> beginning =
      file ? (*file)->read(Yield::never(), 0, kBeginningBytes) : file.error();
  return beginning ? backup::store_of(*beginning) : "";
}

}  // namespace plumbline::process
