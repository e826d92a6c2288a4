#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/slice.h"
#include "nodes/etcd/mvcc/store.h"

namespace plumbline::mvcc {
namespace {

// Without this bound, the cursor would pass the erased records of all leases that have ended.
std::unique_ptr<Cursor> cursor_within(const Backend& backend, BytesView prefix) {
  Bytes end(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
  end.back() = static_cast<char>(end.back() + 1);
  return backend.cursor_before(end);
}

template <class Visit>
void for_each_with(const Backend& backend, BytesView prefix, const Visit& visit) {
  const std::unique_ptr<Cursor> cursor = cursor_within(backend, prefix);
  for (cursor->seek(prefix); cursor->valid() && cursor->key().starts_with(prefix); cursor->next()) {
    visit(*cursor);
  }
}

}  // namespace

Answer<Revision> Store::grant(LeaseId lease, std::int64_t ttl) {
  PLUMB_ASSERT(lease);
  if (ttl_of(lease)) return Refusal::kLeaseExists;
  Bytes record;
  append_number(record, ttl);
  backend_.put(lease_key(lease), record);
  digest_ = combine(digest_, hash_bytes(record, hash_bytes(lease_key(lease))));
  return revision_;
}

Answer<Revision> Store::revoke(LeaseId lease) {
  if (!ttl_of(lease)) return Refusal::kLeaseNotFound;
  Bytes from;
  for (bool is_last = false; !is_last;) {
    std::vector<Bytes> slice;
    SliceSize size;
    is_last = visit_keys_of(lease, from, [&](BytesView key) {
      size.add(slice.emplace_back(key));
      return !size.is_full();
    });
    if (!is_last) from = slice.back() + '\0';
    for (const Deleted& deleted : find_all(std::move(slice))) delete_key(deleted);
  }
  // All keys of the lease are deleted in one revision, so no client sees only some of them gone.
  finish_request();
  backend_.erase(lease_key(lease));
  digest_ = combine(digest_, hash_bytes(lease_key(lease)));
  return revision_;
}

std::optional<std::int64_t> Store::ttl_of(LeaseId lease) const {
  const std::optional<Bytes> record = backend_.get(lease_key(lease));
  if (!record) return std::nullopt;
  return number_at<std::int64_t>(*record, 0);
}

std::vector<std::pair<LeaseId, std::int64_t>> Store::leases() const {
  std::vector<std::pair<LeaseId, std::int64_t>> all;
  for_each_with(backend_, kLeases, [&](const Cursor& at) {
    all.emplace_back(lease_of(at.key()), number_at<std::int64_t>(at.value(), 0));
  });
  return all;
}

void Store::set_checkpoint(LeaseId lease, std::int64_t left) {
  const std::optional<std::int64_t> ttl = ttl_of(lease);
  if (!ttl) return;
  Bytes record;
  append_number(record, *ttl);
  if (left != 0) append_number(record, left);
  backend_.put(lease_key(lease), record);
  digest_ = combine(digest_, hash_bytes(record, hash_bytes(lease_key(lease))));
}

std::vector<std::pair<LeaseId, std::int64_t>> Store::checkpoints() const {
  constexpr std::size_t kTtlBytes = sizeof(std::int64_t);
  std::vector<std::pair<LeaseId, std::int64_t>> all;
  for_each_with(backend_, kLeases, [&](const Cursor& at) {
    if (at.value().size() < 2 * kTtlBytes) return;
    all.emplace_back(lease_of(at.key()), number_at<std::int64_t>(at.value(), kTtlBytes));
  });
  return all;
}

std::vector<Bytes> Store::keys_of(LeaseId lease) const {
  std::vector<Bytes> keys;
  visit_keys_of(lease, {}, [&](BytesView key) {
    keys.emplace_back(key);
    return true;
  });
  return keys;
}

bool Store::visit_keys_of(LeaseId lease, BytesView from,
                          const std::function<bool(BytesView key)>& visit) const {
  const Bytes prefix = attachments_of(lease);
  const std::unique_ptr<Cursor> at = cursor_within(backend_, prefix);
  at->seek(attachment_key(lease, from));
  for (; at->valid() && at->key().starts_with(prefix); at->next()) {
    if (!visit(at->key().substr(prefix.size()))) return false;
  }
  return true;
}

// With one scan, so that neighbours cost what they cost in a range. REQUIRES: `keys` is sorted.
std::vector<Store::Deleted> Store::find_all(std::vector<Bytes> keys) const {
  if (keys.empty()) return {};
  const KeyRange range{keys.front(), keys.size() == 1 ? Bytes() : keys.back() + '\0'};
  KeyScan scan(backend_, range, KeyScan::kNewest);
  std::vector<Deleted> found;
  for (Bytes& key : keys) {
    if (scan.skip_to(key))
      found.push_back({std::move(key), scan.position(), scan.head().version.lease});
  }
  return found;
}

void Store::attach(BytesView key, LeaseId before, LeaseId after) {
  if (before == after) return;
  // A key has at most one lease. With the old attachment, the end of that lease would delete it.
  if (before) backend_.erase(attachment_key(before, key));
  if (after) backend_.put(attachment_key(after, key), {});
}

}  // namespace plumbline::mvcc
