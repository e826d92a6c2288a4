#pragma once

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
                                                    std::shared_ptr<Database> database);

  const Moment& before() const { return before_; }
  // Lets the writes so far leave the memory. After kNoSpace they stay there. Blocks the thread.
  rocksdb::Status write_part();
  // Writes the last part, and makes all durable. Can be repeated after kNoSpace.
  Status end(Yield& yield);

 private:
  LargeCommit(Yield& yield, std::shared_ptr<Database> database);
  Status make_fallback();
  Status fill_fallback();
  Status remove_fallback();

  const std::shared_ptr<Database> database_;
  const fiber::Lock lock_;
  const Moment before_;
  std::string fallback_;
};

}  // namespace plumbline::storage
