#include "nodes/storage/next_table.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "nodes/base/bytes.h"

namespace plumbline::storage {
namespace {

using TableCopy = std::shared_ptr<std::vector<Bytes>>;

class CopyingFile final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  CopyingFile(std::unique_ptr<rocksdb::FSWritableFile> file, TableCopy copy)
      : FSWritableFileOwnerWrapper(std::move(file)), copy_(std::move(copy)) {}

  using FSWritableFileOwnerWrapper::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice& bytes, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override {
    copy_->push_back(bytes.ToString());
    return target()->Append(bytes, options, debug);
  }

 private:
  TableCopy copy_;
};

class CopiedFile final : public rocksdb::FSRandomAccessFile {
 public:
  explicit CopiedFile(TableCopy copy) : copy_(std::move(copy)) {}

  rocksdb::IOStatus Read(std::uint64_t offset, std::size_t size,
                         const rocksdb::IOOptions& /*options*/, rocksdb::Slice* result,
                         char* scratch, rocksdb::IODebugContext* /*debug*/) const override {
    std::size_t done = 0;
    for (const Bytes& piece : *copy_) {
      const std::size_t skipped = std::min<std::uint64_t>(offset, piece.size());
      offset -= skipped;
      done += piece.copy(scratch + done, size - done, skipped);
    }
    *result = {scratch, done};
    return {};
  }

 private:
  TableCopy copy_;
};

class NextTableFiles final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "plumbline.next_table"; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus made = target()->NewWritableFile(path, options, result, debug);
    if (!made.ok() || !path.ends_with(kNextTable)) return made;
    copy_ = std::make_shared<std::vector<Bytes>>();
    *result = std::make_unique<CopyingFile>(std::move(*result), copy_);
    return made;
  }

  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* result,
                                        rocksdb::IODebugContext* debug) override {
    if (!path.ends_with(kNextTable) || copy_ == nullptr)
      return target()->NewRandomAccessFile(path, options, result, debug);
    *result = std::make_unique<CopiedFile>(copy_);
    return {};
  }

  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override {
    if (path.ends_with(kNextTable)) copy_ = nullptr;
    return target()->DeleteFile(path, options, debug);
  }

 private:
  TableCopy copy_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> keep_next_table_in_memory(
    const std::shared_ptr<rocksdb::FileSystem>& files) {
  return std::make_shared<NextTableFiles>(files);
}

}  // namespace plumbline::storage
