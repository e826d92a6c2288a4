#pragma once

#include <cstdint>
#include <string>

namespace plumbline::sim {

// One change or sync of a disk by an unchanged program. Paths are those of the disk.
struct FileCall {
  enum class Kind {
    kCreate,
    kMakeFolder,
    kLink,
    kRemove,
    kRename,
    kWrite,
    kResize,
    kAttributes,
    kSync,
    kSyncFolder,
    kSyncAll,
  };
  Kind kind;
  std::string path;
  std::string to = {};     // the new name, of kLink and kRename
  std::uint64_t file = 0;  // Inode::id(), of a call that changes or syncs bytes
  std::uint64_t offset = 0;
  std::uint64_t size = 0;  // of a write, of the pages of a sync, or the new one of the file
  // Of a write: how many plain writes of this start came before, and whether it needs a new block.
  // Of a sync that has bytes to write: how many of those came before. Otherwise -1.
  std::int64_t number = -1;
  bool allocates = false;
  // The write stands for all stores to a mapping of the file since it was last looked at.
  bool is_mapped = false;
  // Its stack, if hosts::Options::names_callers: "append (log.c:12) < main (server.c:99)".
  std::string caller = {};
  bool is_of_range = false;  // of a sync: it is an msync, or the end of a write with O_DSYNC
};

// Makes one call of a start fail.
struct CallFailure {
  enum class Kind {
    kWriteError,  // EIO, and nothing is written
    kNoSpace,     // the disk is full from this write on, until a call has failed with ENOSPC
    // EIO from a sync, which has written nothing, or all but one page.
    kSyncLosesAll,
    kSyncLosesFirstPage,
    kSyncLosesLastPage,
  };
  Kind kind;
  std::int64_t number;  // see FileCall::number

  bool is_of_write() const { return kind == Kind::kWriteError || kind == Kind::kNoSpace; }
};

}  // namespace plumbline::sim
