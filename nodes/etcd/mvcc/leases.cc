#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/mvcc/store.h"

namespace plumbline::mvcc {
namespace {

template <class Visit>
void for_each_with(const Backend& backend, BytesView prefix, const Visit& visit) {
  // Without this bound, the cursor would pass the erased records of all leases that have ended.
  Bytes end(prefix.substr(0, prefix.find_last_not_of('\xff') + 1));
  end.back() = static_cast<char>(end.back() + 1);
  const std::unique_ptr<Cursor> cursor = backend.cursor_before(end);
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
  // All keys of the lease are deleted in one revision, so no client sees only some of them gone.
  for (const Bytes& key : keys_of(lease)) execute(DeleteRequest{.keys = {key, {}}});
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
  const Bytes prefix = attachments_of(lease);
  std::vector<Bytes> keys;
  for_each_with(backend_, prefix,
                [&](const Cursor& at) { keys.emplace_back(at.key().substr(prefix.size())); });
  return keys;
}

void Store::attach(BytesView key, LeaseId before, LeaseId after) {
  if (before == after) return;
  // A key has at most one lease. With the old attachment, the end of that lease would delete it.
  if (before) backend_.erase(attachment_key(before, key));
  if (after) backend_.put(attachment_key(after, key), {});
}

}  // namespace plumbline::mvcc
