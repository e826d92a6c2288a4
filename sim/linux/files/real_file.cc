#include "sim/linux/files/real_file.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <map>
#include <ranges>
#include <utility>

#include "nodes/base/assert.h"
#include "sim/linux/machine/disk_mounts.h"
#include "sim/linux/supervisor/calls.h"

namespace plumbline::supervisor {
namespace {

// Hosts share some folders, and so the records.
std::map<std::pair<dev_t, ino_t>, FileRecord> file_records;

}  // namespace

RealFile::RealFile(int descriptor) : handle(descriptor) {
  if (descriptor >= 0 && ::fstat(descriptor, &status) == 0) record = find_record(status);
}

std::string RealFile::path() const {
  std::error_code error;
  return status.st_nlink == 0 ? "" : std::filesystem::read_symlink(handle.path(), error).string();
}

Descriptor RealFile::reopen(int flags) const {
  return Descriptor(::open(handle.path().c_str(), flags | O_CLOEXEC));
}

RealFile find_file(const std::string& path, bool follows_link) {
  return RealFile(::open(path.c_str(), O_PATH | O_CLOEXEC | (follows_link ? 0 : O_NOFOLLOW)));
}

RealFile find_parent(std::string path) {
  while (path.ends_with('/')) path.pop_back();
  return find_file(std::filesystem::path(path).parent_path());
}

RealFile borrow_file(Program& program, const Thread& thread, int descriptor) {
  const OpenFile open = program.streams.look_up(thread.tid(), descriptor);
  if (open.pipe != 0 || open.socket != 0 || open.kind == FileKind::kRecords) return RealFile(-1);
  RealFile file(borrow_descriptor(program, thread, descriptor));
  return S_ISREG(file.status.st_mode) ? std::move(file) : RealFile(-1);
}

FileRecord* find_record(const struct stat& file) {
  const auto found = file_records.find({file.st_dev, file.st_ino});
  return found == file_records.end() ? nullptr : &found->second;
}

FileRecord& add_record(RealFile& file) {
  PLUMB_ASSERT(file.exists());
  return *(file.record = &file_records[{file.status.st_dev, file.status.st_ino}]);
}

void remove_record(const struct stat& file) { file_records.erase({file.st_dev, file.st_ino}); }

void remove_records_of(std::int64_t node, dev_t kept_device) {
  std::erase_if(file_records, [&](const auto& one) {
    return one.second.node == node && one.first.first != kept_device;
  });
}

void renumber_records(const Renumbering& numbers) {
  std::erase_if(file_records, [&](const auto& one) {
    return std::ranges::contains(std::views::values(numbers.devices), one.first.first);
  });
  change_keys(file_records, std::bind_front(&Renumbering::file, &numbers));
  for (auto& [key, record] : file_records) record.device = numbers.device(record.device);
}

off_t position_of(const RealFile& file) { return ::lseek(file.handle.get(), 0, SEEK_CUR); }

std::string read_bytes(const Descriptor& file, std::int64_t offset, std::int64_t size_max) {
  std::string bytes(size_max, '\0');
  const ssize_t size = ::pread(file.get(), bytes.data(), bytes.size(), offset);
  fail_unless(size >= 0, errno);
  bytes.resize(size);
  return bytes;
}

std::vector<file_note::Piece> read_pieces(const Descriptor& file, std::int64_t from,
                                          std::int64_t to) {
  constexpr std::int64_t kPieceMax = 256 * kBlockBytes;
  std::vector<file_note::Piece> pieces;
  while ((from = ::lseek(file.get(), from, SEEK_DATA)) >= 0 && from < to) {
    const std::int64_t hole = ::lseek(file.get(), from, SEEK_HOLE);
    for (const std::int64_t end = std::min(hole, to); from < end; from += kPieceMax)
      pieces.push_back({from, read_bytes(file, from, std::min(end - from, kPieceMax))});
    from = hole;
  }
  return pieces;
}

void write_pieces(const Descriptor& file, const std::vector<file_note::Piece>& pieces) {
  for (const auto& [offset, bytes] : pieces) {
    require_of_machine(
        ::pwrite(file.get(), bytes.data(), bytes.size(), offset) == std::ssize(bytes),
        "keep the files of the hosts in memory");
  }
}

bool has_tag(const RealFile& file, OpenTag tag) {
  return file.record != nullptr && file.record->has_tags &&
         (std::max(::fcntl(file.handle.get(), F_GETSIG), 0) & tag) != 0;
}

void set_tag(const RealFile& file, OpenTag tag, bool is_set) {
  PLUMB_ASSERT(file.record != nullptr);
  file.record->has_tags = true;
  const int tags = ::fcntl(file.handle.get(), F_GETSIG);  // fails for O_PATH
  if (tags >= 0) ::fcntl(file.handle.get(), F_SETSIG, is_set ? tags | tag : tags & ~tag);
}

bool take_sync_error(const RealFile& file, const file_note::Done& sync) {
  if (file.record == nullptr || !file.record->has_tags) return sync.has_failed;
  const bool has_failed = has_tag(file, kUnseenError);
  set_tag(file, kUnseenError, /*is_set=*/false);
  return has_failed;
}

void tag_all(Program& program, const struct stat& file, OpenTag tag) {
  for (const auto& [id, thread] : program.threads) {
    if (id != thread.process) continue;
    std::error_code gone;
    const std::string folder = fmt::format("/proc/{}/fd", thread.tid());
    for (const auto& entry : std::filesystem::directory_iterator(folder, gone)) {
      struct stat other{};
      if (::stat(entry.path().c_str(), &other) != 0 || other.st_dev != file.st_dev ||
          other.st_ino != file.st_ino)
        continue;
      const RealFile open = borrow_file(program, thread, std::stoi(entry.path().filename()));
      if (open.record != nullptr) set_tag(open, tag, /*is_set=*/true);
    }
  }
}

}  // namespace plumbline::supervisor
