#include "real/asio/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "real/asio/directory_view.h"
#include "real/asio/file_system.h"
#include "real/asio/posix_error.h"
#include "real/asio/posix_file.h"

namespace plumbline::real {
namespace {

// Over what the file holds already: a full disk has room for that.
Status write_synced(const std::string& name, const std::string& text) {
  const auto file = open_plain(name, O_WRONLY | O_CREAT);
  if (!file) return file.error();
  Status status = write_at(**file, 0, text);
  if (status) status = set_size(**file, text.size());
  return status ? sync_data(**file) : status;
}

// Where there is none to exchange names with yet, or the file system cannot. Without a spare file
// the next start needs room for one, and no more is lost.
Status rename_and_spare(const std::string& aside, const std::string& name,
                        const std::string& text) {
  if (::rename(aside.c_str(), name.c_str()) != 0) return disk_error("rename " + aside, errno);
  const Status spare = write_synced(aside, text);
  return !spare && spare.error().code != Errc::kNoSpace ? spare : Status();
}

// Write aside, sync, exchange the names, sync them: either the old or the new identity is there
// after any crash. The old one's file stays aside and is written over by the next start, which may
// find the disk full.
Status write_identity(const std::string& directory, const std::string& name,
                      const directory::Identity& identity) {
  const std::string aside = name + ".new";
  const std::string text = encode(identity);
  // A start that was killed may have exchanged the names and not synced them: until they are, a
  // loss of power makes the file that is aside the identity again, and it must be whole.
  if (Status synced = sync_path(directory); !synced) return synced;
  if (Status written = write_synced(aside, text); !written) return written;
  if (::renameat2(AT_FDCWD, aside.c_str(), AT_FDCWD, name.c_str(), RENAME_EXCHANGE) != 0) {
    if (Status renamed = rename_and_spare(aside, name, text); !renamed) return renamed;
  }
  return sync_path(directory);
}

std::string owner_of(int descriptor) {
  char text[32] = {};
  const ssize_t got = ::pread(descriptor, text, sizeof text - 1, 0);
  std::string owner(text, got > 0 ? static_cast<std::size_t>(got) : 0);
  owner.resize(std::min(owner.find('\n'), owner.size()));
  return owner.empty() ? "?" : owner;
}

Status take_lock(int descriptor, int how, const std::string& directory) {
  if (::flock(descriptor, how | LOCK_NB) == 0) return {};
  if (errno != EWOULDBLOCK) return disk_error("lock " + directory + "/LOCK", errno);
  return Error{Errc::kExists,
               "data directory " + directory + " is in use by process " + owner_of(descriptor)};
}

Result<directory::Start> decide(const std::string& path, const directory::Owner& owner,
                                const DataDirectory::Options& options) {
  const auto view = DirectoryView::open(path, options.read_log_owner);
  if (!view) return view.error();
  directory::Place place = view->place();
  place.is_free_without_data = options.is_free_without_data;
  return directory::decide_start(place, owner, options.accepts_later_replica);
}

}  // namespace

Result<std::unique_ptr<DirectoryLock>> DirectoryLock::acquire(const std::string& directory) {
  if (const Status made = make_directories(directory); !made) return made.error();
  const std::string name = directory + "/LOCK";
  const int descriptor = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0640);
  if (descriptor < 0) return disk_error("open " + name, errno);
  std::unique_ptr<DirectoryLock> lock(new DirectoryLock(descriptor));
  if (const Status held = take_lock(descriptor, LOCK_EX, directory); !held) return held.error();
  // Over the last owner's, which a full disk has room for; else nobody is named.
  const std::string owner = std::to_string(::getpid()) + "\n";
  const ssize_t written = ::pwrite(descriptor, owner.data(), owner.size(), 0);
  if (written < 0 && errno != ENOSPC && errno != EDQUOT) return disk_error("write " + name, errno);
  if (::ftruncate(descriptor, std::max<ssize_t>(written, 0)) != 0) {
    return disk_error("truncate " + name, errno);
  }
  return lock;
}

Result<std::unique_ptr<DirectoryLock>> DirectoryLock::acquire_existing(const std::string& directory,
                                                                       bool is_exclusive) {
  const std::string name = directory + "/LOCK";
  const int descriptor =
      ::open(name.c_str(), (is_exclusive ? O_RDWR : O_RDONLY) | O_CLOEXEC | O_NOFOLLOW);
  if (descriptor < 0 && errno == ENOENT) return std::unique_ptr<DirectoryLock>();
  if (descriptor < 0) return disk_error("open " + name, errno);
  std::unique_ptr<DirectoryLock> lock(new DirectoryLock(descriptor));
  const Status held = take_lock(descriptor, is_exclusive ? LOCK_EX : LOCK_SH, directory);
  if (!held) return held.error();
  return lock;
}

DirectoryLock::~DirectoryLock() { ::close(descriptor_); }

Result<std::unique_ptr<DataDirectory>> DataDirectory::open(const std::string& path,
                                                           const Owner& owner,
                                                           const Options& options) {
  auto lock = DirectoryLock::acquire(path);
  if (!lock) return lock.error();
  const Care care = care_for((*lock)->descriptor());
  if (care.kind == Care::Kind::kLocalLocks && !options.allow_local_locks) {
    return Error{Errc::kInvalid, "data directory " + path + ": its file system " + care.reason +
                                     "; two nodes could use it at once. If only this machine uses "
                                     "it, pass --allow-local-locks"};
  }
  const auto start = decide(path, owner, options);
  if (!start) return start.error();
  const directory::Identity& identity = start->identity;
  const std::string name = path + "/" + directory::kIdentityFile;
  const std::string store = path + "/store";
  if (const Status made = make_directories(store); !made) return made.error();
  // The log checks its own bytes, so nothing is lost without the checksums of the file system.
  if (care.kind == Care::Kind::kNoCopy) forbid_copies(store);
  Status written = write_identity(path, name, identity);
  if (!written && written.error().code == Errc::kNoSpace && !options.spare.empty() &&
      ::unlink((store + "/" + options.spare).c_str()) == 0) {
    written = write_identity(path, name, identity);
  }
  if (!written) return written.error();
  std::unique_ptr<DataDirectory> opened(
      new DataDirectory(std::move(*lock), identity.incarnation, store));
  opened->replica_ = identity.owner.replica;
  opened->warning_ = start->warning;
  if (care.kind == Care::Kind::kVolatile) {
    if (!opened->warning_.empty()) opened->warning_ += "; it ";
    opened->warning_ += "has its data directory " + path + " on a file system that " + care.reason +
                        "; it can then return only as a new member";
  }
  return opened;
}

}  // namespace plumbline::real
