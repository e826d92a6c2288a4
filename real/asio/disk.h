#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "nodes/world/disk.h"
#include "real/asio/life.h"
#include "real/asio/posix_file.h"
#include "real/asio/sync_place.h"
#include "real/asio/workers.h"

namespace plumbline::real {

// The files that a disk has opened for writing, and has not removed itself. If another program
// removes one, the kernel still writes and syncs it, but no later start finds the data.
// May be used from any thread.
class WrittenFiles {
 public:
  void add(const Descriptor& file);
  // Call it before the name is removed or replaced.
  void forget(const Descriptor& root, const std::string& name);
  // As sync_data(). Errors: also kIo if another program has removed the file.
  Status sync(const Descriptor& file);

 private:
  std::mutex mutex_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> files_;  // device and inode
};

// What a disk and its open files share: how a long call waits.
class DiskCalls {
 public:
  explicit DiskCalls(std::shared_ptr<Life> life) : life_(std::move(life)), calls_(life_) {}

  bool alive() const { return life_->alive(); }
  const std::shared_ptr<WrittenFiles>& written() const { return written_; }
  void give_way(Yield& yield) { life_->give_way(yield); }
  // Runs a sync on a worker while the fiber waits, or here when the fiber must not wait. The sync
  // must own or share all that it touches, for the fiber may be unwound while it runs.
  Status sync(Yield& yield, UniqueFunction<Status()> sync);
  // The same for a log, whose short syncs may run on the loop (sync_place.h).
  Status sync_log(Yield& yield, const std::shared_ptr<Descriptor>& file,
                  std::uint64_t unsynced_bytes);
  // The same for calls that take no longer than the device does for a few blocks. The fiber is not
  // unwound before the call has ended: so nothing changes on the disk after the node has stopped.
  template <class Call>
  auto run(Yield& yield, Call call) -> decltype(call()) {
    if (!alive()) return Errc::kCrashed;
    std::optional<decltype(call())> outcome;
    calls_.run(yield, [&] { outcome = call(); });
    return std::move(*outcome);
  }

 private:
  std::shared_ptr<Life> life_;
  std::shared_ptr<WrittenFiles> written_ = std::make_shared<WrittenFiles>();
  AsioWorkers calls_;
  SyncPlace place_;
  // Two, so that the sync of a directory or of a second log need not queue behind one slow sync.
  WorkerPool workers_{2};
};

// The files under one directory of the machine. Small writes, and reads of what the page cache has,
// are done on the loop, and so are some short syncs. All other calls leave it. Before each read
// others have a turn, for a node that reads a long file back must be heard meanwhile. Paths cannot
// leave the directory: names are checked, and the last one is never followed when it is a symbolic
// link. With Yield::never(), the disk and its files may be used from any thread.
class AsioDisk : public Disk {
 public:
  // Makes the directory when it is missing. Errors: those of the Disk port.
  static Result<std::unique_ptr<AsioDisk>> open_root(const std::string& directory,
                                                     std::shared_ptr<Life> life);

  Result<std::unique_ptr<File>> open(Yield& yield, std::string_view path, OpenMode mode) override;
  Status remove(Yield& yield, std::string_view path) override;
  Status rename(Yield& yield, std::string_view from, std::string_view to) override;
  Status link(Yield& yield, std::string_view from, std::string_view to) override;
  Status make_directory(Yield& yield, std::string_view path) override;
  Status sync_directory(Yield& yield, std::string_view path) override;
  Result<std::vector<std::string>> list(Yield& yield, std::string_view path) override;
  std::uint64_t free_bytes(Yield& yield) override;
  std::uint64_t used_bytes(Yield& yield) override;

  // Whether the path of the root now leads to another directory, or to none. A device that fails
  // to answer does not count.
  bool has_lost_root(Yield& yield);

 private:
  AsioDisk(std::shared_ptr<Descriptor> root, std::shared_ptr<Life> life);
  Result<std::shared_ptr<Descriptor>> open_directory(std::string_view path) const;

  std::shared_ptr<Descriptor> root_;
  // Of a relative root: the working directory of that time, which a program may change.
  std::unique_ptr<Descriptor> start_;
  std::shared_ptr<DiskCalls> calls_;
};

// The Disk of a world without a data directory.
class NoDisk : public Disk {
 public:
  Result<std::unique_ptr<File>> open(Yield&, std::string_view, OpenMode) override { return kNo; }
  Status remove(Yield&, std::string_view) override { return kNo; }
  Status rename(Yield&, std::string_view, std::string_view) override { return kNo; }
  Status make_directory(Yield&, std::string_view) override { return kNo; }
  Status sync_directory(Yield&, std::string_view) override { return kNo; }
  Result<std::vector<std::string>> list(Yield&, std::string_view) override { return kNo; }

 private:
  static constexpr Errc kNo = Errc::kUnsupported;
};

}  // namespace plumbline::real
