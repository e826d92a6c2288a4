#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"
#include "nodes/storage/sqlite_hashes.h"
#include "nodes/world/disk.h"

namespace plumbline::storage {

inline constexpr std::size_t kSqlitePageBytes = 4096;
// Each page ends with a hash of its other bytes and of its offset in the database.
inline constexpr std::size_t kPageHashBytes = 8;

void seal_page(std::uint64_t offset, char* page);
// Checks whole pages from `offset` on. Errors: kCorrupt, with `path` and the number of the page.
Status check_pages(const std::string& path, std::uint64_t offset, BytesView pages);

// Whether a checkpoint has copied only a part of the write-ahead log into the database `path`.
Result<bool> find_half_copy(Disk& disk, const std::string& path);

// The database `path` was complete once. Errors: kCorrupt if it is missing or empty, or if its
// write-ahead log is, and a checkpoint has copied only a part of that.
Status check_database_files(Disk& disk, const std::string& path);

// A file as SQLite uses it. Its functions block the thread for the disk. Any threads may read while
// one writes.
class SqliteFile {
 public:
  SqliteFile(Disk& disk, std::string path, std::unique_ptr<File> file)
      : disk_(disk), path_(std::move(path)), file_(std::move(file)) {}
  virtual ~SqliteFile() = default;

  virtual Result<std::size_t> read(std::uint64_t offset, std::span<char> into);
  virtual Status write(std::uint64_t offset, BytesView bytes);
  virtual Status truncate(std::uint64_t size);
  // Makes the name of the file durable too.
  virtual Status sync();
  Result<std::uint64_t> size();

 protected:
  Disk& disk_;
  const std::string path_;

 private:
  std::unique_ptr<File> file_;
  bool name_is_durable_ = false;
};

// The database file, which changes only in a checkpoint. A damaged or outdated page is an error.
class PageFile final : public SqliteFile {
 public:
  // The file as it was at one time. A page is copied only before it is overwritten, so the cost of
  // an image does not depend on the size of the database.
  struct Image {
    std::uint64_t bytes = 0;
    std::unique_ptr<File> old_pages;                // has no name
    std::map<std::uint64_t, std::uint64_t> places;  // in old_pages, by offset in the database
  };

  PageFile(Disk& disk, std::string path, std::unique_ptr<File> file);
  // Call it before the first read. See StoredHashes::load().
  Status load_hashes(bool is_foreign) { return hashes_.load(*this, is_foreign); }
  Result<std::size_t> read(std::uint64_t offset, std::span<char> into) override;
  Status write(std::uint64_t offset, BytesView bytes) override;
  Status sync() override;

  // REQUIRES for both: no checkpoint runs.
  Result<std::shared_ptr<const Image>> make_image();
  // Up to `most` bytes, from checked pages. REQUIRES: offset < image.bytes.
  Result<Bytes> read_image(const Image& image, std::uint64_t offset, std::size_t most);

 private:
  Result<std::size_t> read_latest(std::uint64_t offset, std::span<char> pages);
  Status begin_change();
  Status keep_page(Image& image, std::uint64_t offset);

  std::vector<std::weak_ptr<Image>> images_;
  StoredHashes hashes_{disk_, path_};
  bool is_changing_ = false;
};

}  // namespace plumbline::storage
