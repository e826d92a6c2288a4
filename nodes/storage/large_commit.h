#pragma once

#include <rocksdb/utilities/write_batch_with_index.h>

#include <cstdint>
#include <memory>
#include <string>

#include "nodes/fiber/sync.h"
#include "nodes/storage/database.h"
#include "nodes/storage/reads.h"

namespace plumbline::storage {

// A commit that reaches RocksDB in parts, so that its size is not limited by memory. Until its end,
// the parts are hidden:
//
//  - Readers get a snapshot from before the first part.
//  - Checkpoints wait.
//  - A start finds the *fallback*: the state before the first part, made of hard links, in a folder
//    with a higher number (FORMAT.md).
class LargeCommit {
 public:
  // Errors: kNoSpace, and then the engine can continue with an ordinary commit.
  static Result<std::unique_ptr<LargeCommit>> begin(Yield& yield,
                                                    std::shared_ptr<Database> database,
                                                    std::uint64_t flush_bytes);

  const Moment& before() const { return before_; }
  // Moves the writes to RocksDB. After kNoSpace they are still there. Blocks the thread.
  rocksdb::Status write_part(rocksdb::WriteBatchWithIndex& writes);
  // Writes the last part, and makes all durable. Can be repeated after kNoSpace.
  Status end(Yield& yield, rocksdb::WriteBatchWithIndex& writes);

 private:
  LargeCommit(Yield& yield, std::shared_ptr<Database> database, std::uint64_t flush_bytes);
  Status make_fallback();
  Status fill_fallback();
  Status remove_fallback();

  const std::shared_ptr<Database> database_;
  const fiber::Lock lock_;
  const Moment before_;
  const std::uint64_t flush_bytes_;
  std::uint64_t unflushed_bytes_ = 0;
  std::string fallback_;
};

}  // namespace plumbline::storage
