#include "nodes/storage/sqlite_vfs.h"

#include <sqlite3.h>

#include <cstring>
#include <new>
#include <string>
#include <type_traits>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/sqlite_index.h"
#include "nodes/storage/sqlite_pages.h"
#include "nodes/storage/sqlite_wal.h"
#include "nodes/world/files.h"
#include "nodes/world/open_or_create.h"

namespace plumbline::storage {

namespace {

// Its first use asks for the environment of the process, which code of a node must not do.
const int kInitialized = [] {
  // Otherwise the allocations of all connections take one lock.
  sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
  return sqlite3_initialize();
}();

// The writer opens the files, and readers find them open.
struct SharedFiles {
  std::shared_ptr<PageFile> pages;
  std::shared_ptr<WalFile> wal;
  WalIndex index;
};

struct NodeVfs : sqlite3_vfs {
  NodeVfs(World& its_world, std::uint64_t its_key)
      : sqlite3_vfs{}, world(its_world), key(its_key) {}

  World& world;
  const std::uint64_t key;  // of its random numbers
  std::uint64_t drawn = 0;
  std::string name;
  std::shared_ptr<SharedFiles> shared;
  WalIndex::Held locks{};
  std::optional<Error> problem;

  int note(const Error& error, int code) {
    problem = error;
    return error.code == Errc::kNoSpace ? SQLITE_FULL : code;
  }
  int note(const Status& done, int code) { return done ? SQLITE_OK : note(done.error(), code); }
};

struct OpenFile : sqlite3_file {
  std::shared_ptr<SqliteFile> file;
  NodeVfs* vfs = nullptr;
};

SqliteFile& file_of(sqlite3_file* open) { return *static_cast<OpenFile*>(open)->file; }
NodeVfs& vfs_of(sqlite3_file* open) { return *static_cast<OpenFile*>(open)->vfs; }

int close_file(sqlite3_file* open) {
  static_cast<OpenFile*>(open)->~OpenFile();
  return SQLITE_OK;
}

int read_part(sqlite3_file* open, void* into, int size, sqlite3_int64 offset) {
  const auto wanted = static_cast<std::size_t>(size);
  const auto count =
      file_of(open).read(static_cast<std::uint64_t>(offset), {static_cast<char*>(into), wanted});
  if (!count) return vfs_of(open).note(count.error(), SQLITE_IOERR_READ);
  return *count == wanted ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
}

int write_part(sqlite3_file* open, const void* from, int size, sqlite3_int64 offset) {
  const BytesView bytes(static_cast<const char*>(from), static_cast<std::size_t>(size));
  return vfs_of(open).note(file_of(open).write(static_cast<std::uint64_t>(offset), bytes),
                           SQLITE_IOERR_WRITE);
}

int truncate_file(sqlite3_file* open, sqlite3_int64 size) {
  return vfs_of(open).note(file_of(open).truncate(static_cast<std::uint64_t>(size)),
                           SQLITE_IOERR_TRUNCATE);
}

int sync_file(sqlite3_file* open, int /*flags*/) {
  return vfs_of(open).note(file_of(open).sync(), SQLITE_IOERR_FSYNC);
}

int size_of_file(sqlite3_file* open, sqlite3_int64* size) {
  const auto found = file_of(open).size();
  if (!found) return vfs_of(open).note(found.error(), SQLITE_IOERR_FSTAT);
  *size = static_cast<sqlite3_int64>(*found);
  return SQLITE_OK;
}

int map_index(sqlite3_file* open, int region, int bytes, int extend, void volatile** into) {
  *into = vfs_of(open).shared->index.map_region(static_cast<std::size_t>(region),
                                                static_cast<std::size_t>(bytes), extend != 0);
  return SQLITE_OK;
}

int lock_index(sqlite3_file* open, int first, int count, int flags) {
  using Lock = WalIndex::Lock;
  Lock wanted = (flags & SQLITE_SHM_SHARED) != 0 ? Lock::kShared : Lock::kExclusive;
  if ((flags & SQLITE_SHM_UNLOCK) != 0) wanted = Lock::kNone;
  NodeVfs& vfs = vfs_of(open);
  const bool changed = vfs.shared->index.change_locks(vfs.locks, static_cast<std::size_t>(first),
                                                      static_cast<std::size_t>(count), wanted);
  return changed ? SQLITE_OK : SQLITE_BUSY;
}

// The mutex of the index orders the accesses before and after this call.
void order_memory(sqlite3_file* open) { lock_index(open, 0, 0, SQLITE_SHM_UNLOCK); }

int unmap_index(sqlite3_file* open, int /*remove*/) {
  return lock_index(open, 0, SQLITE_SHM_NLOCK, SQLITE_SHM_UNLOCK);
}

// No other process uses the files, and the connections of this one lock the index.
int lock_file(sqlite3_file*, int) { return SQLITE_OK; }
int is_locked(sqlite3_file*, int* answer) {
  *answer = 0;
  return SQLITE_OK;
}

int control_file(sqlite3_file*, int, void*) { return SQLITE_NOTFOUND; }
int sector_size(sqlite3_file*) { return 512; }
// A write that is cut off damages no bytes beside its own.
int characteristics(sqlite3_file*) { return SQLITE_IOCAP_POWERSAFE_OVERWRITE; }

constexpr sqlite3_io_methods kMethods = {.iVersion = 2,
                                         .xClose = close_file,
                                         .xRead = read_part,
                                         .xWrite = write_part,
                                         .xTruncate = truncate_file,
                                         .xSync = sync_file,
                                         .xFileSize = size_of_file,
                                         .xLock = lock_file,
                                         .xUnlock = lock_file,
                                         .xCheckReservedLock = is_locked,
                                         .xFileControl = control_file,
                                         .xSectorSize = sector_size,
                                         .xDeviceCharacteristics = characteristics,
                                         .xShmMap = map_index,
                                         .xShmLock = lock_index,
                                         .xShmBarrier = order_memory,
                                         .xShmUnmap = unmap_index};

NodeVfs& of(sqlite3_vfs* vfs) { return *static_cast<NodeVfs*>(vfs); }

template <class Kind>
int open_once(NodeVfs& vfs, const char* path, std::shared_ptr<Kind>& kept, sqlite3_file* into) {
  if (!kept) {
    Disk& disk = vfs.world.disk;
    auto file = open_or_create(Yield::never(), disk, path);
    if (!file) return vfs.note(file.error(), SQLITE_CANTOPEN);
    const auto made = std::make_shared<Kind>(disk, path, std::move(*file));
    Status intact;
    if constexpr (std::is_same_v<Kind, WalFile>) {
      intact = made->check_synced_frames();
      if (intact) intact = made->write_unsynced_frames_again();
    } else if constexpr (std::is_same_v<Kind, PageFile>) {
      const Result<bool> is_own = has_own_log(disk, path);
      intact = is_own ? made->load_hashes(/*is_foreign=*/!*is_own) : is_own.error();
    }
    if (!intact) return vfs.note(intact, SQLITE_IOERR_READ);
    kept = made;
  }
  new (into) OpenFile{{&kMethods}, kept, &vfs};
  return SQLITE_OK;
}

int open_file(sqlite3_vfs* vfs, const char* path, sqlite3_file* into, int flags, int* flags_out) {
  into->pMethods = nullptr;  // nothing to close
  if (path == nullptr) return SQLITE_CANTOPEN;
  if (flags_out != nullptr) *flags_out = flags;
  SharedFiles& shared = *of(vfs).shared;
  if ((flags & SQLITE_OPEN_MAIN_DB) != 0) return open_once(of(vfs), path, shared.pages, into);
  if ((flags & SQLITE_OPEN_WAL) != 0) return open_once(of(vfs), path, shared.wal, into);
  std::shared_ptr<SqliteFile> journal;  // of the transaction that creates the database
  return open_once(of(vfs), path, journal, into);
}

int remove_file(sqlite3_vfs* vfs, const char* path, int durably) {
  Disk& disk = of(vfs).world.disk;
  const Status removed = disk.remove(Yield::never(), path);
  if (!removed && removed.error().code == Errc::kNotFound) return SQLITE_IOERR_DELETE_NOENT;
  if (!removed || durably == 0) return of(vfs).note(removed, SQLITE_IOERR_DELETE);
  return of(vfs).note(disk.sync_directory(Yield::never(), parent_of(path)), SQLITE_IOERR_DIR_FSYNC);
}

// Whether there is a file that is not empty.
int find_file(sqlite3_vfs* vfs, const char* path, int /*flags*/, int* answer) {
  *answer = 0;
  const auto file = of(vfs).world.disk.open(Yield::never(), path, OpenMode::kRead);
  if (!file && file.error().code == Errc::kNotFound) return SQLITE_OK;
  if (!file) return of(vfs).note(file.error(), SQLITE_IOERR_ACCESS);
  const auto size = (*file)->size(Yield::never());
  if (!size) return of(vfs).note(size.error(), SQLITE_IOERR_ACCESS);
  *answer = *size > 0 ? 1 : 0;
  return SQLITE_OK;
}

int full_path(sqlite3_vfs*, const char* path, int size, char* into) {
  const std::size_t bytes = std::strlen(path) + 1;
  if (bytes > static_cast<std::size_t>(size)) return SQLITE_CANTOPEN;
  std::memcpy(into, path, bytes);
  return SQLITE_OK;
}

// No secrets: they distinguish a log of SQLite from an earlier one in the same file. A database may
// be opened several times in one incarnation, when the disk is full.
int draw_bytes(sqlite3_vfs* vfs, int size, char* into) {
  for (int i = 0; i < size; ++i) {
    into[i] = static_cast<char>(combine(of(vfs).key, ++of(vfs).drawn));
  }
  return size;
}

// A connection waits for one on another thread. That never happens in the simulator, where a call
// on a worker runs in one piece.
int pause_thread(sqlite3_vfs*, int microseconds) {
  sqlite3_vfs* const own = sqlite3_vfs_find("unix");
  return own->xSleep(own, microseconds);
}

}  // namespace

struct SqliteVfs::Registered : NodeVfs {
  using NodeVfs::NodeVfs;
};

SqliteVfs::SqliteVfs(World& world, std::string_view path, const SqliteVfs* writer)
    : registered_(std::make_unique<Registered>(
          world, combine(combine(hash_name(path), world.incarnation.value),
                         static_cast<std::uint64_t>(world.clock.now().ns)))) {
  PLUMB_ASSERT(kInitialized == SQLITE_OK);
  NodeVfs& vfs = *registered_;
  vfs.name = "plumbline-" + hex16(reinterpret_cast<std::uintptr_t>(&vfs));
  vfs.shared = writer != nullptr ? writer->registered_->shared : std::make_shared<SharedFiles>();
  vfs.iVersion = 1;
  vfs.szOsFile = sizeof(OpenFile);
  vfs.mxPathname = 1024;
  vfs.zName = vfs.name.c_str();
  vfs.xOpen = open_file;
  vfs.xDelete = remove_file;
  vfs.xAccess = find_file;
  vfs.xFullPathname = full_path;
  vfs.xRandomness = draw_bytes;
  vfs.xSleep = pause_thread;
  // SQLite draws a seed from the default one, and again after this call of sqlite3_randomness().
  const int done = sqlite3_vfs_register(&vfs, /*makeDflt=*/writer == nullptr ? 1 : 0);
  PLUMB_ASSERT(done == SQLITE_OK);
  if (writer != nullptr) return;
  sqlite3_randomness(0, nullptr);
  // Later, the default one may be another.
  char drawn = 0;
  sqlite3_randomness(1, &drawn);
}

SqliteVfs::~SqliteVfs() { sqlite3_vfs_unregister(registered_.get()); }

const char* SqliteVfs::name() const { return registered_->zName; }

std::uint64_t SqliteVfs::committed_pages() const {
  const auto& wal = registered_->shared->wal;
  return wal ? wal->committed_pages() : 0;
}

void SqliteVfs::allow_overflow(std::uint64_t bytes) {
  if (const auto& wal = registered_->shared->wal) wal->allow_overflow(bytes);
}

PageFile& SqliteVfs::pages() { return *registered_->shared->pages; }
WalFile& SqliteVfs::wal() { return *registered_->shared->wal; }

std::optional<Error> SqliteVfs::take_problem() {
  return std::exchange(registered_->problem, std::nullopt);
}

}  // namespace plumbline::storage
