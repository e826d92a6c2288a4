#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "nodes/world/world.h"
#include "sim/disk_state.h"

namespace plumbline::sim {

class SimDisk;

// A node's disk with the rules of ext4 in its mode data=ordered. Servers for Linux rely on these,
// although the port Disk does not promise them:
// - Changes of names become durable in their order, with the next commit of the journal.
// - A file that replaces another one by a rename has its bytes on the disk first.
// - A file grows only by bytes that are on the disk, and a sector is written whole or not at all.
//
// It records what a real file system has already accepted. So only syncs and wait() take time, only
// syncs fail, and changes have their effect even while the node is dying.
class FileSystem {
 public:
  static constexpr Duration kCommitInterval = seconds(5);
  static constexpr Duration kDirtyMax = seconds(30);
  enum class Failure { kFull, kRead, kWrite };

  // REQUIRES: `world` is that of a simulated node.
  explicit FileSystem(World& world);

  const DiskState& state() const { return state_; }
  std::uint64_t capacity() const;
  bool has_unsynced_bytes() const;

  Name create(const std::string& path, bool is_directory);
  void link(const std::string& path, const Name& file);
  // These two ignore a name that is not on the disk, such as that of a socket.
  void remove(const std::string& path);
  void rename(const std::string& from, const std::string& to);

  // From here on, `path` only names the file in the trace.
  void write(const Name& file, std::string_view path, std::uint64_t offset, BytesView bytes);
  // Commits the journal.
  void resize(const Name& file, std::string_view path, std::uint64_t size);
  void record_failure(Failure failure, std::string_view path, std::uint64_t offset,
                      std::uint64_t count);

  // Commits the journal too, unless the file has nothing in it. Errors: kIo.
  Status sync(Yield& yield, const Name& file, std::string_view path, bool is_data_only);
  void sync_all(Yield& yield);
  // Takes as long as a write or a sync. Returns false if the node is dying.
  bool wait(Yield& yield, std::string_view path, bool is_sync = false);
  // What the kernel does by itself after each kCommitInterval.
  void write_back();

 private:
  struct Dirty {
    std::shared_ptr<Inode> file;
    TrueTime due;  // for its write-back
    bool needs_blocks = false;
  };

  void change(NameChange change);
  void commit(std::uint64_t last_change);
  void write_back_until(TrueTime due);
  void crash_if_armed();
  std::uint64_t name_in_trace(std::string_view path);

  SimDisk& disk_;
  DiskState& state_;
  // Both by Inode::id().
  std::map<std::uint64_t, Dirty> dirty_;
  std::map<std::uint64_t, std::uint64_t> failed_syncs_;
};

}  // namespace plumbline::sim
