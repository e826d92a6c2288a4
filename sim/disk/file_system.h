#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "nodes/world/world.h"
#include "sim/disk/disk_state.h"
#include "sim/disk/file_call.h"
#include "sim/disk/journal.h"

namespace plumbline::sim {

class SimDisk;

// A node's disk as unchanged programs use it. Only what a call promises is durable, for the range
// that it names. DiskSettings::file_system says what else ext4 and XFS guarantee to such a program;
// docs/testing/simulated-disk.md has the rules.
//
// It records what a real file system has already accepted. So only syncs and wait() take time, only
// syncs fail, and changes have their effect even while the node is dying.
class FileSystem {
 public:
  // Linux writes a page within 35 s, and XFS commits the change of size within another 30 s.
  static constexpr Duration kWriteBackInterval = seconds(65);
  enum class Failure { kFull, kRead, kWrite };
  // What a sync names.
  struct Scope {
    bool is_data_only = false;
    std::uint64_t from = 0;
    std::uint64_t to = UINT64_MAX;
  };
  using Pieces = std::vector<std::pair<std::uint64_t, std::string>>;  // bytes with their offsets

  // REQUIRES: `world` is that of a simulated node.
  explicit FileSystem(World& world);

  // `observer` is called just before each change or sync takes effect, or fails. It may cut the
  // power, or kill the node before a sync. The call then has no effect.
  void observe(std::function<void(const FileCall&)> observer) { observer_ = std::move(observer); }
  // REQUIRES: it is the failure of a sync.
  void plan_failure(CallFailure failure) { failure_ = failure; }

  const DiskState& state() const { return state_; }
  std::uint64_t capacity() const;
  void set_used_bytes(std::uint64_t bytes) const;
  bool has_unsynced_bytes() const;
  bool needs_write_back() const;

  // A file with an empty path has no name yet.
  Name create(const std::string& path, bool is_directory, Attributes attributes = {});
  // For what the node has had before: it is durable at once. A directory has no bytes.
  Name adopt(const std::string& path, const std::string* bytes, Attributes attributes = {});
  void link(const std::string& path, const Name& file);
  // These two ignore a name that is not on the disk, such as that of a socket.
  void remove(const std::string& path);
  void rename(const std::string& from, const std::string& to, bool is_exchange = false);

  // From here on, `path` only names the file in the trace.
  void write(const Name& file, std::string_view path, std::uint64_t offset, BytesView bytes,
             WriteMode mode = WriteMode::kBuffered);
  // Before the mapped writes that one look at a mapping has found. They count as one call.
  void announce_stores(const Name& file, const std::string& path) const;
  void resize(const Name& file, std::string_view path, std::uint64_t size);
  // The file is at least this long from now on.
  void allocate(const Name& file, std::string_view path, std::uint64_t size);
  void punch(const Name& file, std::string_view path, std::uint64_t from, std::uint64_t to);
  // Gives the file new contents from the page at `offset` on, in one change.
  void replace_end(const Name& file, std::string_view path, std::uint64_t offset,
                   std::uint64_t size, const Pieces& pieces);
  void change_attributes(const Name& file, std::string_view path, Attributes attributes);
  // The pages of its failed syncs leave the cache.
  void evict(const Name& file, std::string_view path);
  void record_failure(Failure failure, std::string_view path, std::uint64_t offset,
                      std::uint64_t count);

  // For a directory, `path` is its present one. Errors: kIo.
  Status sync(Yield& yield, const Name& file, const std::string& path, const Scope& scope);
  void sync_all(Yield& yield);
  // Takes as long as a write or a sync. Returns false if the node is dying.
  bool wait(Yield& yield, std::string_view path, bool is_sync = false);
  // What the kernel does by itself after each kWriteBackInterval.
  void write_back();

 private:
  void announce(const FileCall& call) const;
  void change(NameChange change);
  void commit(const Name& file, const std::string& path, bool is_data_only, std::uint64_t last);
  void crash_if_armed();
  std::uint64_t name_in_trace(std::string_view path);

  SimDisk& disk_;
  DiskState& state_;
  Journal& journal_;
  std::function<void(const FileCall&)> observer_;
  std::optional<CallFailure> failure_;
  std::int64_t writes_ = 0;  // see FileCall::number
  std::int64_t syncs_ = 0;
};

}  // namespace plumbline::sim
