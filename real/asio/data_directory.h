#pragma once

#include <memory>
#include <string>

#include "nodes/base/ids.h"
#include "nodes/base/result.h"
#include "nodes/service/directory/start.h"

namespace plumbline::real {

// Keeps a directory for this process: an exclusive flock on `<directory>/LOCK`, which the kernel
// lets go when the process ends, however it ends. The file holds the owner's process number for
// people to read.
class DirectoryLock {
 public:
  // Makes the directory when it is missing.
  // Errors: kExists, with the detail "data directory X is in use by process N".
  static Result<std::unique_ptr<DirectoryLock>> acquire(const std::string& directory);
  // The same without any change of the directory. Null if it has no LOCK.
  static Result<std::unique_ptr<DirectoryLock>> acquire_existing(const std::string& directory,
                                                                 bool is_exclusive);
  ~DirectoryLock();
  int descriptor() const { return descriptor_; }
  DirectoryLock(const DirectoryLock&) = delete;
  DirectoryLock& operator=(const DirectoryLock&) = delete;

 private:
  explicit DirectoryLock(int descriptor) : descriptor_(descriptor) {}
  const int descriptor_;
};

// Everything that one node keeps on this machine, held by one process at a time:
//   LOCK          see DirectoryLock
//   IDENTITY      whose directory this is, and how often it was opened
//   IDENTITY.new  room for the next one, so that a node can come back while its disk is full
//   store/        the root of the node's Disk
class DataDirectory {
 public:
  using Owner = directory::Owner;

  struct Options {
    // The directory may be on a file system that other machines share, and not show them its lock.
    bool allow_local_locks = false;
    // A file in the store that holds nothing but space. It is removed when there is no other space
    // for IDENTITY: a file system that copies on write needs some also to write over a file.
    std::string spare = {};
    // See nodes/service/directory/start.h.
    bool accepts_later_replica = false;
    directory::ReadLogOwner read_log_owner = nullptr;
    bool is_free_without_data = false;
  };

  // Locks the directory, checks that it is empty or belongs to `owner`, and makes the next
  // incarnation durable. The path may be a link to it. Errors, each a line for the operator:
  // kExists when another process holds it; kInvalid when it belongs to another node, replica or
  // cluster, or has another kind of store, or when other machines do not see its lock; kCorrupt
  // when IDENTITY cannot be read. A refused directory keeps all but its LOCK as it was.
  static Result<std::unique_ptr<DataDirectory>> open(const std::string& path, const Owner& owner,
                                                     const Options& options);
  static Result<std::unique_ptr<DataDirectory>> open(const std::string& path, const Owner& owner) {
    return open(path, owner, {});
  }

  Incarnation incarnation() const { return incarnation_; }
  ReplicaId replica() const { return replica_; }
  const std::string& store() const { return store_; }
  // For the operator, as the rest of a sentence that begins with the node; mostly empty.
  const std::string& warning() const { return warning_; }

 private:
  DataDirectory(std::unique_ptr<DirectoryLock> lock, Incarnation incarnation, std::string store)
      : lock_(std::move(lock)), incarnation_(incarnation), store_(std::move(store)) {}

  std::unique_ptr<DirectoryLock> lock_;
  Incarnation incarnation_;
  ReplicaId replica_;
  std::string store_;
  std::string warning_;
};

}  // namespace plumbline::real
