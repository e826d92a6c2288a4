#include "nodes/storage/sqlite_overflow.h"

#include <sqlite3.h>

#include "nodes/base/assert.h"

namespace plumbline::storage {

sqlite3_mutex* OverflowingFile::make_mutex() {
  sqlite3_mutex* const mutex = sqlite3_mutex_alloc(SQLITE_MUTEX_FAST);
  PLUMB_ASSERT(mutex != nullptr);
  return mutex;
}

OverflowingFile::~OverflowingFile() { sqlite3_mutex_free(mutex_); }

Result<std::size_t> OverflowingFile::read(std::uint64_t offset, std::span<char> into) {
  sqlite3_mutex_enter(mutex_);
  const bool waits = offset >= waiting_at_ && offset - waiting_at_ + into.size() <= waiting_.size();
  if (waits) waiting_.copy(into.data(), into.size(), offset - waiting_at_);
  sqlite3_mutex_leave(mutex_);
  return waits ? into.size() : SqliteFile::read(offset, into);
}

void OverflowingFile::hold(std::uint64_t offset, BytesView bytes) {
  sqlite3_mutex_enter(mutex_);
  if (waiting_.empty() || offset <= waiting_at_) {
    waiting_at_ = offset;
    Bytes().swap(waiting_);
  }
  waiting_.resize(offset - waiting_at_);
  waiting_ += bytes;
  sqlite3_mutex_leave(mutex_);
}

Status OverflowingFile::write(std::uint64_t offset, BytesView bytes) {
  Status done;
  if (!waiting_.empty()) {
    hold(offset, {});
    if (!waiting_.empty()) done = SqliteFile::write(waiting_at_, waiting_);
    if (done) hold(0, {});
  }
  if (done) done = SqliteFile::write(offset, bytes);
  if (done || done.error().code != Errc::kNoSpace || waiting_.size() + bytes.size() > bytes_max_) {
    return done;
  }
  hold(offset, bytes);
  return {};
}

Status OverflowingFile::sync() {
  if (!waiting_.empty()) {
    if (Status written = SqliteFile::write(waiting_at_, waiting_); !written) return written;
    hold(0, {});
  }
  return SqliteFile::sync();
}

}  // namespace plumbline::storage
