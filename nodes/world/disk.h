#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "nodes/base/bytes.h"
#include "nodes/base/result.h"

namespace plumbline {

class Yield;

// An open file. Offsets and sizes are in bytes.
class File {
 public:
  virtual ~File() = default;
  // Fills `into` with the bytes from `offset` on. Returns their number, which is smaller only at
  // the end of the file. Errors: kIo. A disk may also return damaged bytes without an error.
  virtual Result<std::size_t> read(Yield& yield, std::uint64_t offset, std::span<char> into) = 0;
  // Fills `into` without waiting, if the system has these bytes in memory. False: call read().
  virtual bool read_cached(std::uint64_t /*offset*/, std::span<char> /*into*/) { return false; }
  // Reads see the bytes at once, but only sync() makes them durable. Writing after the end makes
  // the file longer; bytes between the old end and `offset` are zero.
  virtual Status write(Yield& yield, std::uint64_t offset, BytesView bytes) = 0;
  // Makes all bytes durable that were written to this file before the call. After a failure nobody
  // knows which bytes are durable. A second sync() may succeed without writing them (Rebello and
  // others, ATC 2020), so the only safe reaction is to stop the node. Its next start may read them
  // from the cache, and must write them again before it relies on them. Errors: never kNoSpace.
  virtual Status sync(Yield& yield) = 0;
  // Makes the file at least `size` bytes long, with zeros, and reserves space if it can. Durable
  // after sync(). A file system that copies on write may still end a write there with kNoSpace.
  virtual Status allocate(Yield& yield, std::uint64_t size) = 0;
  virtual Status truncate(Yield& yield, std::uint64_t size) = 0;
  virtual Result<std::uint64_t> size(Yield& yield) = 0;
};

enum class OpenMode {
  kRead,    // must exist
  kWrite,   // must exist; for reading and writing
  kCreate,  // must not exist; for reading and writing
};

// The directory tree of one node. It promises what POSIX promises, and nothing more.
//
// Bytes survive a loss of power only after File::sync(). A created, renamed or removed name
// survives only after sync_directory() of its directory. Of changes that were not synced, some may
// survive: each sector of 512 bytes is old, new, or a mixture of both. Paths are relative to the
// node's directory, with '/' between names; "" is the directory itself.
//
// With a Yield that can suspend, a call takes time, and other tasks of the node run meanwhile. With
// Yield::never() a call is complete when it returns: for calls on Workers, where storage engines
// run, and for checks that recover a copy of a disk.
class Disk {
 public:
  virtual ~Disk() = default;
  virtual Result<std::unique_ptr<File>> open(Yield& yield, std::string_view path,
                                             OpenMode mode) = 0;
  virtual Status remove(Yield& yield, std::string_view path) = 0;
  // Replaces `to` if it exists; after a crash `to` is the old file or the new one.
  virtual Status rename(Yield& yield, std::string_view from, std::string_view to) = 0;
  // Gives the file `from` a second name, which must not exist. Both names are equal from then on,
  // and the file exists until both are removed.
  virtual Status link(Yield& /*yield*/, std::string_view /*from*/, std::string_view /*to*/) {
    return Errc::kUnsupported;
  }
  virtual Status make_directory(Yield& yield, std::string_view path) = 0;
  virtual Status sync_directory(Yield& yield, std::string_view path) = 0;
  // The names in a directory, in the order of their bytes. Errors: kNotFound.
  virtual Result<std::vector<std::string>> list(Yield& yield, std::string_view path) = 0;
  // By how much files can still grow; the greatest number if that is not known. A smaller write may
  // fail nevertheless, because of a quota or another writer.
  virtual std::uint64_t free_bytes(Yield& /*yield*/) { return UINT64_MAX; }
  // What the files of all programs take on the volume; the greatest number if that is not known.
  virtual std::uint64_t used_bytes(Yield& /*yield*/) { return UINT64_MAX; }
};

}  // namespace plumbline
