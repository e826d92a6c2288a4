#include "nodes/etcd/mvcc/growth.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <variant>

#include "nodes/etcd/mvcc/key_scan.h"

namespace plumbline::mvcc {
namespace {

// Of a table: what a record takes beside its key and value, and the size of a block.
constexpr std::uint64_t kBytesBesideRecord = 16;
constexpr std::uint64_t kTableBlockBytes = 4096;
// Beside the client's key and value (FORMAT.md).
constexpr std::uint64_t kChangeKeyBytes = 1 + kPositionBytes;
constexpr std::uint64_t kChangeValueBytes = kPositionBytes + 1;
constexpr std::uint64_t kVersionValueBytes = 24;
constexpr std::uint64_t kAttachmentBytes = 9;
// A manifest has the first and the last key of each table. There can be four: the present one, the
// next, that of a checkpoint, and one that has not fitted.
constexpr std::uint64_t kListedKeysPerTable = 8;

bool is_change_before(const Cursor& cursor, std::int64_t revision) {
  return cursor.valid() && cursor.key().starts_with(kChanges) &&
         number_of(position_of_change(cursor.key()).revision) < revision;
}

}  // namespace

bool is_open_ended(const Operation& operation) {
  if (const auto* put = std::get_if<PutRequest>(&operation.request)) return put->ignore_value;
  if (const auto* erase = std::get_if<DeleteRequest>(&operation.request))
    return !erase->keys.single();
  const auto* txn = std::get_if<TxnRequest>(&operation.request);
  return txn != nullptr && (std::ranges::any_of(txn->success, is_open_ended) ||
                            std::ranges::any_of(txn->failure, is_open_ended));
}

// The index of a table may repeat one key of each block.
std::uint64_t Growth::bytes_of_record(std::uint64_t key_bytes, std::uint64_t value_bytes) const {
  std::uint64_t bytes = kBytesBesideRecord + key_bytes + value_bytes;
  bytes += key_bytes * std::min(bytes, kTableBlockBytes) / kTableBlockBytes;
  return bytes + bytes * kListedKeysPerTable * key_bytes / table_bytes_;
}

std::uint64_t Growth::bytes_of_version(BytesView key, std::uint64_t value_bytes) const {
  return bytes_of_record(version_key(key, {}).size(), value_bytes);
}

std::uint64_t Growth::bytes_of_erased_versions(const Change& change) const {
  return ((change.before ? 1 : 0) + (change.deletes ? 1 : 0)) * bytes_of_version(change.key);
}

void Growth::add(const Operation& operation) {
  if (!fits()) return;
  if (const auto* put = std::get_if<PutRequest>(&operation.request)) {
    add_put(*put);
  } else if (const auto* erase = std::get_if<DeleteRequest>(&operation.request)) {
    Gaps gaps = store_.gaps();
    const GapMemory memory{&gaps, {store_.revision().next(), 0}, store_.compacted()};
    KeyScan scan(backend_, erase->keys, KeyScan::kNewest, memory);
    while (scan.next() && add_delete(scan.key(), static_cast<bool>(scan.head().version.lease))) {
    }
  } else if (const auto* txn = std::get_if<TxnRequest>(&operation.request)) {
    const Sum before = sum_;
    for (const Operation& one : txn->success) add(one);
    if (!fits()) return;
    const Sum succeeded = std::exchange(sum_, before);
    for (const Operation& one : txn->failure) add(one);
    if (succeeded.bytes > sum_.bytes) sum_ = succeeded;
  }
}

void Growth::add_revocation(LeaseId lease) {
  store_.visit_keys_of(lease, {}, [this](BytesView key) { return add_delete(key, true); });
}

void Growth::add_sweep(Position from, std::uint64_t changes_max) {
  if (store_.has_compacted_changes()) return add_drops(changes_max);
  if (store_.compacted() <= 0) return;
  const Revision kept(static_cast<std::uint64_t>(store_.compacted()));
  const std::unique_ptr<Cursor> cursor = backend_.cursor_for_changes(kept);
  cursor->seek(change_key({kept, from.revision == kept ? from.sub : 0}));
  for (; changes_max > 0 && fits() && is_change_before(*cursor, store_.compacted() + 1);
       --changes_max, cursor->next()) {
    sum_.bytes += bytes_of_erased_versions(decode_change(cursor->value()));
  }
}

void Growth::add_put(const PutRequest& put) {
  std::size_t value_bytes = put.value.size();
  if (put.ignore_value) {
    KeyScan scan(backend_, KeyRange{put.key, {}}, KeyScan::kNewest);
    if (scan.next()) value_bytes = scan.value_bytes();
  }
  add_change(put.key, kVersionValueBytes + value_bytes, static_cast<bool>(put.lease));
}

bool Growth::add_delete(BytesView key, bool has_lease) {
  add_change(key, 0, has_lease);
  // The limit may be a little lower when the client tries again.
  if (sum_.bytes <= bytes_max_ - (sum_.keys == 0 ? 0 : bytes_max_ / 8)) {
    ++sum_.keys;
    last_key_ = key;
  } else if (!next_key_) {
    next_key_ = key;
  }
  return fits();
}

Bytes Growth::end_of_keys() const {
  if (!next_key_) return {};
  const auto shared = std::ranges::mismatch(*next_key_, last_key_).in1 - next_key_->begin();
  return next_key_->substr(0, static_cast<std::size_t>(shared) + 1);
}

void Growth::add_change(BytesView key, std::uint64_t value_bytes, bool has_lease) {
  sum_.bytes += bytes_of_version(key, value_bytes) +
                bytes_of_record(kChangeKeyBytes, kChangeValueBytes + key.size());
  if (has_lease) sum_.bytes += bytes_of_record(kAttachmentBytes + key.size());
  add_drops(Store::kDropsPerChange);
}

void Growth::add_drops(std::uint64_t changes) {
  if (!store_.has_compacted_changes()) return;
  if (next_drop_ == nullptr) {
    next_drop_ = backend_.cursor_for_changes(store_.dropped().revision);
    next_drop_->seek(change_key(store_.dropped()));
  }
  for (; changes > 0 && fits() && is_change_before(*next_drop_, store_.compacted());
       --changes, next_drop_->next()) {
    sum_.bytes += bytes_of_record(kChangeKeyBytes) +
                  bytes_of_erased_versions(decode_change(next_drop_->value()));
  }
}

}  // namespace plumbline::mvcc
