#include "nodes/storage/file_system.h"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <utility>

#include "nodes/base/crc32c.h"
#include "nodes/base/little_endian.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/states.h"
#include "nodes/storage/status.h"
#include "nodes/world/exists.h"
#include "nodes/world/files.h"

namespace plumbline::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

Yield& at_once() { return Yield::never(); }

// A path as the Disk port wants it: RocksDB also writes "a//b" and "a/".
std::string clean(std::string_view path) {
  std::string result;
  for (const char c : path) {
    if (c != '/' || (!result.empty() && result.back() != '/')) result += c;
  }
  if (!result.empty() && result.back() == '/') result.pop_back();
  return result;
}

// Snapshot::get_cached() sets a timeout, and no other reader does.
bool may_wait(const IOOptions& options) { return options.timeout.count() == 0; }

// Reads as RocksDB wants it: into `scratch`, with `result` a view of what was read.
IOStatus read_into(File& file, std::uint64_t offset, std::size_t size, Slice* result,
                   char* scratch) {
  const auto count = file.read(at_once(), offset, {scratch, size});
  *result = Slice(scratch, count ? *count : 0);
  return count ? IOStatus::OK() : io_status_of(count.error());
}

// A manifest is the list of an engine's tables. Each change writes a new one (see database.cc), so
// that a complete manifest never changes. RocksDB takes some damaged ones for the beginning of a
// longer list. So this file system keeps the CRC-32C of a manifest after its end.
constexpr std::size_t kTrailerBytes = 4;

bool is_manifest(std::string_view path) {
  return path.substr(path.rfind('/') + 1).starts_with("MANIFEST-");
}

// The number in "MANIFEST-000009" or "000009.dbtmp".
std::uint64_t file_number(const std::string& path) {
  return std::strtoull(path.c_str() + (path.find_last_of("/-") + 1), nullptr, 10);
}

// Each table that stays open holds a copy of this pointer, which counts them on all threads.
using OpenTables = std::shared_ptr<const std::uint64_t>;

class ReadableFile final : public rocksdb::FSRandomAccessFile {
 public:
  ReadableFile(std::unique_ptr<File> file, OpenTables count)
      : file_(std::move(file)), count_(std::move(count)) {}

  IOStatus Read(std::uint64_t offset, std::size_t size, const IOOptions& options, Slice* result,
                char* scratch, IODebugContext*) const override {
    if (may_wait(options)) return read_into(*file_, offset, size, result, scratch);
    if (!file_->read_cached(offset, {scratch, size})) return IOStatus::TimedOut();
    *result = Slice(scratch, size);
    return IOStatus::OK();
  }

 private:
  std::unique_ptr<File> file_;
  OpenTables count_;
};

// RocksDB's own limit would not do: it does not count the tables that cursors and compactions use.
class ClosedFile final : public rocksdb::FSRandomAccessFile {
 public:
  ClosedFile(Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}

  IOStatus Read(std::uint64_t offset, std::size_t size, const IOOptions& options, Slice* result,
                char* scratch, IODebugContext*) const override {
    if (!may_wait(options)) return IOStatus::TimedOut();
    const auto file = disk_.open(at_once(), path_, OpenMode::kRead);
    return file ? read_into(**file, offset, size, result, scratch) : io_status_of(file.error());
  }

 private:
  Disk& disk_;
  std::string path_;
};

class SequentialFile final : public rocksdb::FSSequentialFile {
 public:
  explicit SequentialFile(std::unique_ptr<File> file) : file_(std::move(file)) {}

  IOStatus Read(std::size_t size, const IOOptions&, Slice* result, char* scratch,
                IODebugContext*) override {
    const IOStatus done = read_into(*file_, offset_, size, result, scratch);
    offset_ += result->size();
    return done;
  }
  IOStatus Skip(std::uint64_t size) override {
    offset_ += size;
    return IOStatus::OK();
  }

 private:
  std::unique_ptr<File> file_;
  std::uint64_t offset_ = 0;
};

// A manifest, which was read as a whole.
class ManifestFile final : public rocksdb::FSSequentialFile {
 public:
  explicit ManifestFile(Bytes content) : content_(std::move(content)) {}

  IOStatus Read(std::size_t size, const IOOptions&, Slice* result, char* scratch,
                IODebugContext*) override {
    const std::size_t count = content_.copy(scratch, size, offset_);
    *result = Slice(scratch, count);
    return Skip(count);
  }
  IOStatus Skip(std::uint64_t size) override {
    offset_ = std::min<std::uint64_t>(offset_ + size, content_.size());
    return IOStatus::OK();
  }

 private:
  Bytes content_;
  std::size_t offset_ = 0;
};

// A sync of the node's log waits for all that the device was given before it.
constexpr std::uint64_t kUnsyncedBytesMax = 1 << 20;

class WritableFile : public rocksdb::FSWritableFile {
 public:
  explicit WritableFile(std::unique_ptr<File> file) : file_(std::move(file)) {}

  using FSWritableFile::Append;
  IOStatus Append(const Slice& bytes, const IOOptions&, IODebugContext*) override {
    const Status done = file_->write(at_once(), size_, {bytes.data(), bytes.size()});
    if (!done) return io_status_of(done);
    const bool is_due = size_ % kUnsyncedBytesMax + bytes.size() >= kUnsyncedBytesMax;
    size_ += bytes.size();
    return is_due ? io_status_of(file_->sync(at_once())) : IOStatus::OK();
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions&, IODebugContext*) override {
    const Status done = file_->truncate(at_once(), size);
    if (done) size_ = size;
    return io_status_of(done);
  }
  IOStatus Flush(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Sync(const IOOptions&, IODebugContext*) override {
    return io_status_of(file_->sync(at_once()));
  }
  bool IsSyncThreadSafe() const override { return true; }
  IOStatus Close(const IOOptions&, IODebugContext*) override {
    file_.reset();
    return IOStatus::OK();
  }
  std::uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return size_; }

 protected:
  std::unique_ptr<File> file_;
  std::uint64_t size_ = 0;
};

class WritableManifest final : public WritableFile {
 public:
  using WritableFile::WritableFile;

  using WritableFile::Append;
  IOStatus Append(const Slice& bytes, const IOOptions& options, IODebugContext* debug) override {
    checksum_ = crc32c({bytes.data(), bytes.size()}, checksum_);
    return WritableFile::Append(bytes, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    char checksum[kTrailerBytes];
    store(checksum, checksum_);
    const Status written = file_->write(at_once(), size_, {checksum, kTrailerBytes});
    return written ? WritableFile::Sync(options, debug) : io_status_of(written);
  }

 private:
  std::uint32_t checksum_ = 0;
};

class Directory final : public rocksdb::FSDirectory {
 public:
  Directory(Disk& disk, std::string path, std::atomic<bool>& is_uncertain)
      : disk_(disk), path_(std::move(path)), is_uncertain_(is_uncertain) {}

  IOStatus Fsync(const IOOptions&, IODebugContext*) override {
    return io_status_of(disk_.sync_directory(at_once(), path_));
  }
  // NoSpace tells Recovery that the old manifest still counts. After the rename to CURRENT that is
  // uncertain, so the engine must be opened again.
  IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                               const rocksdb::DirFsyncOptions& sync) override {
    IOStatus done = Fsync(options, debug);
    if (done.ok() || sync.reason != rocksdb::DirFsyncOptions::kFileRenamed) return done;
    is_uncertain_ = true;
    return IOStatus::IOError(done.ToString());
  }
  IOStatus Close(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }

 private:
  Disk& disk_;
  std::string path_;
  std::atomic<bool>& is_uncertain_;
};

// No other process opens these files: the node's data directory is locked.
class NoLock final : public rocksdb::FileLock {};

class PortFileSystem final : public rocksdb::FileSystem {
 public:
  PortFileSystem(Disk& disk, std::uint64_t open_tables_max, CurrentManifest current)
      : disk_(disk),
        open_tables_max_(std::make_shared<std::uint64_t>(open_tables_max)),
        current_manifest_(std::move(current)) {}
  const char* Name() const override { return "plumbline"; }

  IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions&,
                             std::unique_ptr<rocksdb::FSSequentialFile>* result,
                             IODebugContext*) override {
    if (is_manifest(path)) return open_manifest(path, result);
    return open<SequentialFile>(path, OpenMode::kRead, result);
  }
  IOStatus NewRandomAccessFile(const std::string& path, const rocksdb::FileOptions&,
                               std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                               IODebugContext*) override {
    auto file = disk_.open(at_once(), clean(path), OpenMode::kRead);
    if (!file) return io_status_of(file.error());
    if (static_cast<std::uint64_t>(open_tables_max_.use_count()) <= *open_tables_max_) {
      *result = std::make_unique<ReadableFile>(std::move(*file), open_tables_max_);
    } else {
      *result = std::make_unique<ClosedFile>(disk_, clean(path));
    }
    return IOStatus::OK();
  }
  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions&,
                           std::unique_ptr<rocksdb::FSWritableFile>* result,
                           IODebugContext*) override {
    const IOStatus made = create(path, result);
    if (made.ok() || !find(path).ok()) return made;
    // A start that was interrupted has left this file behind.
    const Status removed = disk_.remove(at_once(), clean(path));
    return removed ? create(path, result) : io_status_of(removed);
  }
  IOStatus NewDirectory(const std::string& path, const IOOptions&,
                        std::unique_ptr<rocksdb::FSDirectory>* result, IODebugContext*) override {
    *result = std::make_unique<Directory>(disk_, clean(path), is_uncertain_);
    return IOStatus::OK();
  }

  IOStatus FileExists(const std::string& path, const IOOptions&, IODebugContext*) override {
    const IOStatus found = find(path);
    // RocksDB fails an assertion after an error for its archive of logs, which never exists here.
    return path.ends_with("/archive") ? IOStatus::NotFound(path) : found;
  }
  IOStatus IsDirectory(const std::string& path, const IOOptions&, bool* is_directory,
                       IODebugContext*) override {
    const Result<bool> found = folder_exists(at_once(), disk_, clean(path));
    if (!found) return io_status_of(found.error());
    *is_directory = *found;
    return IOStatus::OK();
  }
  IOStatus GetChildren(const std::string& path, const IOOptions&, std::vector<std::string>* result,
                       IODebugContext*) override {
    auto names = disk_.list(at_once(), clean(path));
    if (!names) return io_status_of(names.error());
    *result = std::move(*names);
    return IOStatus::OK();
  }
  IOStatus GetFileSize(const std::string& path, const IOOptions&, std::uint64_t* size,
                       IODebugContext*) override {
    const auto file = disk_.open(at_once(), clean(path), OpenMode::kRead);
    if (!file) return io_status_of(file.error());
    const auto found = (*file)->size(at_once());
    if (!found) return io_status_of(found.error());
    *size = *found;
    return IOStatus::OK();
  }
  IOStatus GetFileModificationTime(const std::string&, const IOOptions&, std::uint64_t*,
                                   IODebugContext*) override {
    return IOStatus::NotSupported("modification times");
  }

  IOStatus DeleteFile(const std::string& path, const IOOptions&, IODebugContext*) override {
    // RocksDB removes the table of a failed ingestion, although a start may find it in the
    // manifest.
    if (is_uncertain_) return IOStatus::OK();
    // After a new manifest has failed, RocksDB may take the one that still counts for obsolete.
    if (is_manifest(path) && file_number(path) == *current_manifest_) return IOStatus::OK();
    return io_status_of(disk_.remove(at_once(), clean(path)));
  }
  IOStatus DeleteDir(const std::string& path, const IOOptions&, IODebugContext*) override {
    return io_status_of(disk_.remove(at_once(), clean(path)));
  }
  IOStatus CreateDir(const std::string& path, const IOOptions&, IODebugContext*) override {
    return io_status_of(disk_.make_directory(at_once(), clean(path)));
  }
  IOStatus CreateDirIfMissing(const std::string& path, const IOOptions&, IODebugContext*) override {
    const Status made = disk_.make_directory(at_once(), clean(path));
    const bool there = !made && made.error().code == Errc::kExists;
    return there ? IOStatus::OK() : io_status_of(made);
  }
  // RocksDB renames a file to CURRENT when it names a new manifest. That must not survive a loss of
  // power without the manifest, whose own name may not be durable yet.
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions&,
                      IODebugContext*) override {
    const Status synced = disk_.sync_directory(at_once(), parent_of(clean(to)));
    if (!synced) return io_status_of(synced);
    const Status renamed = disk_.rename(at_once(), clean(from), clean(to));
    // The temporary file has the number of the manifest that it names.
    if (renamed && to.ends_with(kCurrent)) *current_manifest_ = file_number(from);
    return io_status_of(renamed);
  }
  IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions&,
                    IODebugContext*) override {
    return io_status_of(disk_.link(at_once(), clean(from), clean(to)));
  }

  IOStatus LockFile(const std::string&, const IOOptions&, rocksdb::FileLock** lock,
                    IODebugContext*) override {
    *lock = new NoLock;
    return IOStatus::OK();
  }
  IOStatus UnlockFile(rocksdb::FileLock* lock, const IOOptions&, IODebugContext*) override {
    delete lock;
    return IOStatus::OK();
  }
  IOStatus GetTestDirectory(const IOOptions&, std::string*, IODebugContext*) override {
    return IOStatus::NotSupported("test directories");
  }
  IOStatus NewLogger(const std::string&, const IOOptions&, std::shared_ptr<rocksdb::Logger>*,
                     IODebugContext*) override {
    return IOStatus::NotSupported("log files");
  }
  IOStatus GetAbsolutePath(const std::string& path, const IOOptions&, std::string* result,
                           IODebugContext*) override {
    *result = path;
    return IOStatus::OK();
  }

 private:
  template <class Opened, class Base>
  IOStatus open(const std::string& path, OpenMode mode, std::unique_ptr<Base>* result) {
    auto file = disk_.open(at_once(), clean(path), mode);
    if (!file) return io_status_of(file.error());
    *result = std::make_unique<Opened>(std::move(*file));
    return IOStatus::OK();
  }
  IOStatus create(const std::string& path, std::unique_ptr<rocksdb::FSWritableFile>* result) {
    if (is_manifest(path)) return open<WritableManifest>(path, OpenMode::kCreate, result);
    return open<WritableFile>(path, OpenMode::kCreate, result);
  }
  IOStatus open_manifest(const std::string& path,
                         std::unique_ptr<rocksdb::FSSequentialFile>* result) {
    auto content = read_file(disk_, clean(path));
    if (!content) return io_status_of(content.error());
    const std::size_t size = std::max(content->size(), kTrailerBytes) - kTrailerBytes;
    if (content->size() < kTrailerBytes ||
        crc32c(BytesView(*content).substr(0, size)) != number_at<std::uint32_t>(*content, size)) {
      return IOStatus::Corruption(path + " does not have its checksum");
    }
    content->resize(size);
    *result = std::make_unique<ManifestFile>(std::move(*content));
    return IOStatus::OK();
  }
  // RocksDB begins a new database if it does not find the file CURRENT.
  IOStatus find(const std::string& path) {
    const Result<bool> is_file = was_found(disk_.open(at_once(), clean(path), OpenMode::kRead));
    if ((is_file && *is_file) || disk_.list(at_once(), clean(path))) return IOStatus::OK();
    return is_file ? IOStatus::NotFound(path) : io_status_of(is_file.error());
  }

  Disk& disk_;
  const OpenTables open_tables_max_;
  const CurrentManifest current_manifest_;
  std::atomic<bool> is_uncertain_ = false;  // which of two manifests counts
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> make_file_system(Disk& disk) {
  return make_file_system(disk, UINT64_MAX, std::make_shared<std::atomic<std::uint64_t>>());
}

std::shared_ptr<rocksdb::FileSystem> make_file_system(Disk& disk, std::uint64_t open_tables_max,
                                                      CurrentManifest current) {
  return std::make_shared<PortFileSystem>(disk, open_tables_max, std::move(current));
}

}  // namespace plumbline::storage
