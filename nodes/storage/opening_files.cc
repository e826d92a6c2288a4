#include "nodes/storage/opening_files.h"

#include <cstdint>

#include "nodes/storage/states.h"

namespace plumbline::storage {
namespace {

class DroppedFile final : public rocksdb::FSWritableFile {
 public:
  using FSWritableFile::Append;
  rocksdb::IOStatus Append(const rocksdb::Slice&, const rocksdb::IOOptions&,
                           rocksdb::IODebugContext*) override {
    return {};
  }
  rocksdb::IOStatus Flush(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
    return {};
  }
  rocksdb::IOStatus Sync(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
    return {};
  }
  rocksdb::IOStatus Close(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
    return {};
  }
  std::uint64_t GetFileSize(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
    return 0;
  }
  bool IsSyncThreadSafe() const override { return true; }
};

}  // namespace

rocksdb::IOStatus OpeningFiles::NewWritableFile(const std::string& path,
                                                const rocksdb::FileOptions& options,
                                                std::unique_ptr<rocksdb::FSWritableFile>* result,
                                                rocksdb::IODebugContext* debug) {
  if (!drops_files()) return target()->NewWritableFile(path, options, result, debug);
  if (path.ends_with(".sst")) return rocksdb::IOStatus::NoSpace(path);
  // An attempt that found no space may have left a part of this file.
  DeleteFile(path, {}, debug).PermitUncheckedError();
  *result = std::make_unique<DroppedFile>();
  return {};
}

rocksdb::IOStatus OpeningFiles::RenameFile(const std::string& from, const std::string& to,
                                           const rocksdb::IOOptions& options,
                                           rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus done;
  if (!drops_files()) done = target()->RenameFile(from, to, options, debug);
  if (done.ok() && to.ends_with(kCurrent) && manifests_ < 2) ++manifests_;
  return done;
}

rocksdb::IOStatus OpeningFiles::DeleteFile(const std::string& path,
                                           const rocksdb::IOOptions& options,
                                           rocksdb::IODebugContext* debug) {
  if (path.ends_with(old_manifest_) && manifests_ < 2) return {};
  return target()->DeleteFile(path, options, debug);
}

}  // namespace plumbline::storage
