#pragma once

// All that differs between the supported versions of RocksDB (cmake/rocksdb.cmake).

#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>
#include <rocksdb/version.h>

#define PLUMB_ROCKSDB_SINCE(MAJOR, MINOR) \
  (ROCKSDB_MAJOR > (MAJOR) || (ROCKSDB_MAJOR == (MAJOR) && ROCKSDB_MINOR >= (MINOR)))

#if PLUMB_ROCKSDB_SINCE(8, 0)
#include <rocksdb/advanced_cache.h>
#endif

// The symbol of DBImpl::WriteOptionsFile(), which sim/rocksdb replaces.
#if PLUMB_ROCKSDB_SINCE(8, 11)
#define PLUMB_ROCKSDB_WRITE_OPTIONS "_ZN7rocksdb6DBImpl16WriteOptionsFileERKNS_12WriteOptionsEb"
#elif PLUMB_ROCKSDB_SINCE(8, 8)
#define PLUMB_ROCKSDB_WRITE_OPTIONS "_ZN7rocksdb6DBImpl16WriteOptionsFileEb"
#else
#define PLUMB_ROCKSDB_WRITE_OPTIONS "_ZN7rocksdb6DBImpl16WriteOptionsFileEbb"
#endif

namespace plumbline::storage {

// Whether RocksDB disables all deletions when it cannot write a manifest, and enables them in a
// successful Resume(). Later versions keep only the files of the failed change.
inline constexpr bool kFailedManifestDisablesDeletions = !PLUMB_ROCKSDB_SINCE(8, 9);

// Whether DB::Open() fails if it cannot write its file of options.
inline constexpr bool kOpenNeedsOptionsFile = PLUMB_ROCKSDB_SINCE(8, 8);

// Later versions drop a flush request that was waiting when RocksDB stopped. The request of
// Resume() counts as its duplicate, so Resume() would wait for ever. Atomic flushes never count
// as duplicates, and have the same effect with one column family.
inline constexpr bool kFlushesAtomically = PLUMB_ROCKSDB_SINCE(8, 7);

// Undoes one DisableFileDeletions(). A failure only means that files stay longer.
inline void enable_file_deletions(rocksdb::DB& rocks) {
#if PLUMB_ROCKSDB_SINCE(9, 0)
  rocks.EnableFileDeletions().PermitUncheckedError();
#else
  rocks.EnableFileDeletions(/*force=*/false).PermitUncheckedError();
#endif
}

// The defaults of 7.8, where later versions have others.
inline rocksdb::BlockBasedTableOptions pinned_table_options() {
  rocksdb::BlockBasedTableOptions tables;
  // Members send each other tables, and versions before 8.6 cannot read a later format.
  tables.format_version = 5;
  tables.checksum = rocksdb::kXXH3;
  // Otherwise the size of a filter depends on the allocator.
  tables.optimize_filters_for_memory = false;
  return tables;
}

// Options with which each version behaves like 7.8. A template can ask whether an option exists.
template <class Options = rocksdb::Options>
Options pinned_options() {
  Options options;
  options.compaction_readahead_size = 0;
  options.write_dbid_to_manifest = false;
  options.atomic_flush = kFlushesAtomically;
  // Otherwise RocksDB 10 appends to a manifest beyond max_manifest_file_size.
  if constexpr (requires { options.max_manifest_space_amp_pct; }) {
    options.max_manifest_space_amp_pct = 0;
  }
  return options;
}

}  // namespace plumbline::storage
