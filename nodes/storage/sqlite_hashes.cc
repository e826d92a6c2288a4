#include "nodes/storage/sqlite_hashes.h"

#include <sqlite3.h>

#include <cstdint>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/hex.h"
#include "nodes/base/little_endian.h"
#include "nodes/fiber/fiber.h"
#include "nodes/storage/sqlite_pages.h"
#include "nodes/storage/states.h"
#include "nodes/world/open_or_create.h"

namespace plumbline::storage {
namespace {

using ShortHash = std::uint32_t;

constexpr const char* kListSuffix = "-hashes";
constexpr std::size_t kPagesReadAtOnce = 64;

ShortHash short_hash_of(BytesView page) {
  return number_at<ShortHash>(page, kSqlitePageBytes - kPageHashBytes);
}

}  // namespace

PageHashes::PageHashes() : mutex_(sqlite3_mutex_alloc(SQLITE_MUTEX_FAST), sqlite3_mutex_free) {
  PLUMB_ASSERT(mutex_ != nullptr);
}

void PageHashes::note(std::size_t number, BytesView page) {
  const std::size_t at = number * sizeof(ShortHash);
  sqlite3_mutex_enter(mutex_.get());
  if (at >= hashes_.size()) hashes_.resize(at + sizeof(ShortHash));
  store(&hashes_[at], short_hash_of(page));
  sqlite3_mutex_leave(mutex_.get());
}

bool PageHashes::is_outdated(std::size_t number, BytesView page) const {
  const std::size_t at = number * sizeof(ShortHash);
  sqlite3_mutex_enter(mutex_.get());
  const ShortHash hash = at < hashes_.size() ? number_at<ShortHash>(hashes_, at) : 0;
  sqlite3_mutex_leave(mutex_.get());
  return hash != 0 && hash != short_hash_of(page);
}

std::string StoredHashes::compute_sum() const { return hex16(hash_bytes(hashes_, 0)); }

Status StoredHashes::read_from_pages(SqliteFile& database) {
  hashes_.clear();
  Bytes pages(kPagesReadAtOnce * kSqlitePageBytes, '\0');
  for (std::size_t number = 0;;) {
    const auto count = database.SqliteFile::read(number * kSqlitePageBytes, pages);
    if (!count) return count.error();
    for (std::size_t at = 0; at + kSqlitePageBytes <= *count; at += kSqlitePageBytes) {
      note(number++, BytesView(pages).substr(at, kSqlitePageBytes));
    }
    if (*count < pages.size()) return {};
  }
}

Status StoredHashes::load(SqliteFile& database, bool is_foreign) {
  is_loaded_ = true;
  Status done = sum_.read();
  if (done) done = sum_.write(is_foreign ? "" : sum_.text());
  if (!done) return done;
  if (sum_.text().empty()) return read_from_pages(database);

  auto list = read_file(disk_, path_ + kListSuffix);
  if (!list && list.error().code != Errc::kNotFound) return list.error();
  if (list) hashes_ = std::move(*list);
  if (compute_sum() != sum_.text()) done = read_from_pages(database);
  if (!done || compute_sum() == sum_.text()) return done;
  return Error{Errc::kCorrupt, path_ + " is damaged: it differs from its last checkpoint", true};
}

Status StoredHashes::store_list() {
  if (list_is_durable_ || sum_.text().empty()) return {};
  const std::string path = path_ + kListSuffix;
  auto file = open_or_create(Yield::never(), disk_, path);
  if (!file) return file.error();
  Status done = (*file)->write(Yield::never(), 0, hashes_);
  if (done) done = (*file)->truncate(Yield::never(), hashes_.size());
  // Its name becomes durable with that of the file which marks the next change of the pages.
  if (done) done = (*file)->sync(Yield::never());
  list_is_durable_ = done.ok();
  return done;
}

Status StoredHashes::store_sum_and_list(std::size_t pages) {
  if (!is_loaded_) return {};
  hashes_.resize(pages * sizeof(ShortHash));
  if (Status noted = sum_.write(compute_sum()); !noted) return noted;
  list_is_durable_ = false;
  return store_list();
}

}  // namespace plumbline::storage
