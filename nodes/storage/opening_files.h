#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <memory>
#include <string>
#include <utility>

namespace plumbline::storage {

// Lets RocksDB open a database on a full disk. Opening writes an empty log, a manifest that lists
// the same tables as the old one, and CURRENT. This file system drops these files, and keeps the
// old manifest until a later one counts. That is safe because each manifest is complete
// (database.cc), and RocksDB's log is off.
class OpeningFiles final : public rocksdb::FileSystemWrapper {
 public:
  // `old_manifest` is the name in the file CURRENT.
  OpeningFiles(const std::shared_ptr<rocksdb::FileSystem>& files, std::string old_manifest)
      : FileSystemWrapper(files), old_manifest_(std::move(old_manifest)) {}
  const char* Name() const override { return "plumbline.opening"; }

  // RocksDB has not yet named its first manifest in CURRENT.
  bool drops_files() const { return manifests_ == 0; }

  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;

 private:
  const std::string old_manifest_;
  std::atomic<int> manifests_ = 0;  // that CURRENT has named, counted up to 2
};

}  // namespace plumbline::storage
