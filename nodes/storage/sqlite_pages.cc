#include "nodes/storage/sqlite_pages.h"

#include <algorithm>

#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/nameless.h"
#include "nodes/storage/states.h"
#include "nodes/world/exists.h"
#include "nodes/world/files.h"

namespace plumbline::storage {
namespace {

constexpr std::size_t kHashedBytes = kSqlitePageBytes - kPageHashBytes;
// SQLite never writes the page at this offset, which it reserves for locks.
constexpr std::uint64_t kLockPageOffset = 1 << 30;
constexpr std::size_t kDatabaseHeaderBytes = 100;
// A file with this suffix exists while the database may have pages of two checkpoints.
constexpr const char* kChangingSuffix = "-changing";
constexpr const char* kOldPagesSuffix = "-old";

}  // namespace

void seal_page(std::uint64_t offset, char* page) {
  store(page + kHashedBytes, hash_bytes({page, kHashedBytes}, offset));
}

Status check_pages(const std::string& path, std::uint64_t offset, BytesView pages) {
  for (; !pages.empty(); pages.remove_prefix(kSqlitePageBytes), offset += kSqlitePageBytes) {
    const std::uint64_t hash = hash_bytes(pages.substr(0, kHashedBytes), offset);
    if (pages.size() >= kSqlitePageBytes &&
        (offset == kLockPageOffset || number_at<std::uint64_t>(pages, kHashedBytes) == hash)) {
      continue;
    }
    const std::string number = std::to_string(offset / kSqlitePageBytes + 1);
    return Error{Errc::kCorrupt, "page " + number + " of " + path + " is damaged", true};
  }
  return {};
}

Result<std::size_t> SqliteFile::read(std::uint64_t offset, std::span<char> into) {
  const auto count = file_->read(Yield::never(), offset, into);
  if (count) std::ranges::fill(into.subspan(*count), '\0');
  return count;
}

Status SqliteFile::write(std::uint64_t offset, BytesView bytes) {
  return file_->write(Yield::never(), offset, bytes);
}

Status SqliteFile::truncate(std::uint64_t size) { return file_->truncate(Yield::never(), size); }

Status SqliteFile::sync() {
  Status done = file_->sync(Yield::never());
  if (done && !name_is_durable_) done = disk_.sync_directory(Yield::never(), parent_of(path_));
  name_is_durable_ = done.ok();
  return done;
}

Result<std::uint64_t> SqliteFile::size() { return file_->size(Yield::never()); }

PageFile::PageFile(Disk& disk, std::string path, std::unique_ptr<File> file)
    : SqliteFile(disk, std::move(path), std::move(file)) {
  remove_left_name(disk_, path_ + kOldPagesSuffix);
}

// An outdated page is read as zeros. It then fails its check wherever it is used, also in an image.
Result<std::size_t> PageFile::read_latest(std::uint64_t offset, std::span<char> pages) {
  auto count = SqliteFile::read(offset, pages);
  for (std::size_t at = 0; count && at < pages.size(); at += kSqlitePageBytes) {
    const std::span<char> page = pages.subspan(at, kSqlitePageBytes);
    if (hashes_.is_outdated((offset + at) / kSqlitePageBytes, {page.data(), page.size()}))
      std::ranges::fill(page, '\0');
  }
  return count;
}

// Some versions of SQLite read long values in parts of pages.
Result<std::size_t> PageFile::read(std::uint64_t offset, std::span<char> into) {
  const std::size_t skipped = offset % kSqlitePageBytes;
  const std::size_t pages = (skipped + into.size() + kSqlitePageBytes - 1) / kSqlitePageBytes;
  Bytes around(pages * kSqlitePageBytes == into.size() ? 0 : pages * kSqlitePageBytes, '\0');
  const std::span<char> whole = around.empty() ? into : std::span<char>(around);
  auto count = read_latest(offset - skipped, whole);
  if (!count) return count;
  const Status intact = check_pages(path_, offset - skipped, {whole.data(), whole.size()});
  if (intact) return around.empty() ? *count : around.copy(into.data(), into.size(), skipped);
  // SQLite looks at the header before it has opened its log, which may replace a torn first page.
  // It then sees no header, as in a new file, and reads the whole page later.
  const bool is_new = offset - skipped + *count == 0;
  if (!is_new && offset + into.size() > kDatabaseHeaderBytes) return intact.error();
  std::ranges::fill(into, '\0');
  return std::size_t{0};
}

Status PageFile::begin_change() {
  if (is_changing_) return {};
  if (Status stored = hashes_.store_list(); !stored) return stored;
  const auto made = disk_.open(Yield::never(), path_ + kChangingSuffix, OpenMode::kCreate);
  if (!made && made.error().code != Errc::kExists) return made.error();
  Status synced = disk_.sync_directory(Yield::never(), parent_of(path_));
  is_changing_ = synced.ok();
  return synced;
}

Status PageFile::sync() {
  Status done = SqliteFile::sync();
  if (!done || !std::exchange(is_changing_, false)) return done;
  const auto bytes = size();
  done = bytes ? hashes_.store_sum_and_list(*bytes / kSqlitePageBytes) : bytes.error();
  if (done) done = disk_.remove(Yield::never(), path_ + kChangingSuffix);
  return done ? disk_.sync_directory(Yield::never(), parent_of(path_)) : done;
}

Result<bool> find_half_copy(Disk& disk, const std::string& path) {
  return was_found(disk.open(Yield::never(), path + kChangingSuffix, OpenMode::kRead));
}

Status check_database_files(Disk& disk, const std::string& path) {
  std::vector<std::string> needed{path};
  const Result<bool> is_half = find_half_copy(disk, path);
  if (!is_half) return is_half.error();
  // Otherwise the Raft log has all that a missing write-ahead log had.
  if (*is_half) needed.push_back(path + "-wal");
  for (const std::string& file : needed) {
    const auto bytes = file_bytes(Yield::never(), disk, file);
    if (!bytes) return bytes.error();
    if (*bytes == 0) return Error{Errc::kCorrupt, file + " is missing or empty", true};
  }
  return {};
}

Status PageFile::write(std::uint64_t offset, BytesView bytes) {
  if (bytes.size() != kSqlitePageBytes) {
    return Error{Errc::kCorrupt, path_ + " has pages of another size"};
  }
  for (const std::weak_ptr<Image>& weak : images_) {
    const std::shared_ptr<Image> image = weak.lock();
    if (Status kept = image ? keep_page(*image, offset) : Status(); !kept) return kept;
  }
  if (Status begun = begin_change(); !begun) return begun;
  Bytes page(bytes);
  seal_page(offset, page.data());
  hashes_.note(offset / kSqlitePageBytes, page);
  return SqliteFile::write(offset, page);
}

Status PageFile::keep_page(Image& image, std::uint64_t offset) {
  if (offset >= image.bytes || image.places.contains(offset)) return {};
  if (!image.old_pages) {
    auto file = create_without_name(disk_, path_ + kOldPagesSuffix);
    if (!file) return file.error();
    image.old_pages = std::move(*file);
  }
  Bytes page(kSqlitePageBytes, '\0');
  if (const auto count = read_latest(offset, page); !count) return count.error();
  const std::uint64_t place = image.places.size() * kSqlitePageBytes;
  Status written = image.old_pages->write(Yield::never(), place, page);
  if (written) image.places[offset] = place;
  return written;
}

Result<std::shared_ptr<const PageFile::Image>> PageFile::make_image() {
  const auto bytes = size();
  if (!bytes) return bytes.error();
  const auto image = std::make_shared<Image>();
  image->bytes = *bytes;
  std::erase_if(images_, [](const std::weak_ptr<Image>& one) { return one.expired(); });
  images_.push_back(image);
  return std::shared_ptr<const Image>(image);
}

Result<Bytes> PageFile::read_image(const Image& image, std::uint64_t offset, std::size_t most) {
  const std::uint64_t end = offset + std::min<std::uint64_t>(most, image.bytes - offset);
  const std::uint64_t first = offset - offset % kSqlitePageBytes;
  Bytes pages((end - first + kSqlitePageBytes - 1) / kSqlitePageBytes * kSqlitePageBytes, '\0');
  auto count = read_latest(first, pages);
  const auto after = image.places.lower_bound(end);
  for (auto old = image.places.lower_bound(first); count && old != after; ++old) {
    count = image.old_pages->read(Yield::never(), old->second,
                                  {&pages[old->first - first], kSqlitePageBytes});
  }
  if (!count) return count.error();
  if (const Status intact = check_pages(path_, first, pages); !intact) return intact.error();
  return pages.substr(offset - first, end - offset);
}

}  // namespace plumbline::storage
