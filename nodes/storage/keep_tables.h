#pragma once

#include "nodes/storage/rocksdb_version.h"

namespace plumbline::storage {

// RocksDB deletes no table while this lives.
class KeepTables {
 public:
  explicit KeepTables(rocksdb::DB& rocks) : rocks_(rocks), kept_(rocks.DisableFileDeletions()) {}
  ~KeepTables() {
    if (kept_.ok()) enable_file_deletions(rocks_);
  }
  KeepTables(const KeepTables&) = delete;
  KeepTables& operator=(const KeepTables&) = delete;
  const rocksdb::Status& status() const { return kept_; }

 private:
  rocksdb::DB& rocks_;
  rocksdb::Status kept_;
};

}  // namespace plumbline::storage
