// The data model of etcd's v3 API: each request that changes keys makes one revision, and earlier
// revisions can be read until a compaction. The backend has two records for each change, one
// ordered by key and one by revision (FORMAT.md). So, unlike etcd, it also works without an index.

#include "nodes/etcd/mvcc/store.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/hash.h"
#include "nodes/base/little_endian.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/layout.h"
#include "nodes/etcd/mvcc/slice.h"

namespace plumbline::mvcc {
namespace {

constexpr std::uint32_t kStateVersion = 1;
constexpr std::size_t kStateBytes = 40;

bool is_known_state(BytesView state) {
  return state.size() == kStateBytes && number_at<std::uint32_t>(state, 0) == kStateVersion;
}

}  // namespace

Store::Store(Backend& backend, const PageCounts* known)
    : backend_(backend), counts_(backend), known_(known) {
  const std::optional<Bytes> state = backend.get(kStateKey);
  if (!state) return;
  PLUMB_ASSERT(is_known_state(*state), "the store was written by a later version of this program");
  // The revision is stored, and not derived from the newest key: deletes take revisions too.
  revision_ = Revision(number_at<std::uint64_t>(*state, 4));
  compacted_ = number_at<std::int64_t>(*state, 12);
  digest_ = number_at<std::uint64_t>(*state, 20);
  dropped_ = {Revision(number_at<std::uint64_t>(*state, 28)), number_at<std::uint32_t>(*state, 36)};
}

bool Store::is_saved_in(const Backend& backend) {
  return is_known_state(backend.get(kStateKey).value_or(Bytes()));
}

void Store::continue_from(const Store& other) {
  revision_ = other.revision_;
  compacted_ = other.compacted_;
  digest_ = other.digest_;
  dropped_ = other.dropped_;
  written_bytes_ = other.written_bytes_;
  tally_ = other.tally_;
}

void Store::save() {
  Bytes state;
  append_number(state, kStateVersion);
  append_number(state, revision_.value);
  append_number(state, compacted_);
  append_number(state, digest_);
  append_number(state, dropped_.revision.value);
  append_number(state, dropped_.sub);
  backend_.put(kStateKey, state);
}

// Decides everything by the state before the first change, as etcd does: the branches of nested
// transactions too, and whether all can be executed (R-etcd-7, R-etcd-8).
Answer<OperationResponse> Store::apply(const Operation& operation) {
  Branches branches;
  choose(operation, branches);
  auto branch = branches.cbegin();
  // Nothing can be rolled back, so each refusal must be found before the first change.
  if (const auto refusal = refusal_of(operation, branch)) return *refusal;
  branch = branches.cbegin();
  OperationResponse response = execute(operation, branch);
  finish_request();
  if (auto* txn = std::get_if<TxnResponse>(&response.response)) txn->revision = revision_;
  return response;
}

Answer<Revision> Store::compact(std::int64_t revision) {
  if (revision <= compacted_) return Refusal::kCompacted;
  if (revision > number_of(revision_)) return Refusal::kFutureRevision;
  // From here on, earlier revisions are refused. Their records are removed later, a few at a time.
  compacted_ = revision;
  digest_ = combine(digest_, static_cast<std::uint64_t>(revision));
  return revision_;
}

void Store::skip_to(Revision revision) {
  revision_ = std::max(revision_.next(), revision);
  (void)compact(number_of(revision_));
}

// The changes of the compacted revision stay, for watchers. The versions that they have replaced
// can go, and these are all the data if that revision has deleted all keys.
std::optional<Position> Store::sweep(Position from, std::uint64_t changes_max) {
  if (number_of(dropped_.revision) < compacted_) {
    drop_unreadable(changes_max);
    return Position();
  }
  if (compacted_ <= 0) return std::nullopt;
  const Revision kept(static_cast<std::uint64_t>(compacted_));
  const Bytes end = change_key({kept.next(), 0});
  std::vector<Bytes> replaced;
  std::optional<Position> next;
  const std::unique_ptr<Cursor> cursor = backend_.cursor_for_changes(kept);
  cursor->seek(change_key({kept, from.revision == kept ? from.sub : 0}));
  for (std::uint64_t seen = 0; cursor->valid() && cursor->key() < end; cursor->next()) {
    if (seen++ == changes_max) {
      next = position_of_change(cursor->key());
      break;
    }
    const Change change = decode_change(cursor->value());
    if (change.before && change.before.revision < kept) {
      replaced.push_back(version_key(change.key, change.before));
      // No older version is left that the mark of a delete would have to hide.
      if (change.deletes)
        replaced.push_back(version_key(change.key, position_of_change(cursor->key())));
    }
  }
  for (const Bytes& record : replaced) backend_.erase(record);
  return next;
}

std::optional<Refusal> Store::refusal_of(const PutRequest& put) const {
  // No revocation would ever delete a key that is attached to a lease that has ended.
  if (put.lease && !ttl_of(put.lease)) return Refusal::kLeaseNotFound;
  const bool keeps = put.ignore_value || put.ignore_lease;
  if (keeps && !backend_.head_of(put.key)) return Refusal::kKeyNotFound;
  return std::nullopt;
}

PutResponse Store::execute(const PutRequest& request) {
  PutResponse response;
  Version next{.create_revision = revision_.next(),
               .version = 1,
               .lease = request.lease,
               .value = request.value};
  std::optional<KeyScan> scan;  // only for the value
  std::optional<Head> head;
  if (!request.ignore_value && !request.prev_kv) {
    head = backend_.head_of(request.key);
  } else if (scan.emplace(backend_, KeyRange{request.key, {}}, KeyScan::kNewest); scan->next()) {
    head = {scan->position(), scan->version()};
    if (request.ignore_value) next.value = scan->version().value;
    if (request.prev_kv && has_room_for(*scan)) response.prev_kv = scan->key_value();
  }
  Position position_before;
  LeaseId lease_before;
  // Only a key that exists continues its count. After a delete, it begins again with version 1.
  if (head) {
    const Version& before = head->version;
    next.create_revision = before.create_revision;
    next.version = before.version + 1;
    if (request.ignore_lease) next.lease = before.lease;
    position_before = head->position;
    lease_before = before.lease;
  }
  const Bytes record = encode(next);
  attach(request.key, lease_before, next.lease);
  change(request.key, position_before, record);
  response.revision = present();
  return response;
}

DeleteResponse Store::execute(const DeleteRequest& request) {
  DeleteResponse response;
  for (std::optional<KeyRange> rest = request.keys; rest;) {
    std::vector<Deleted> slice;
    SliceSize size;
    for (KeyScan scan(backend_, *std::exchange(rest, {}), KeyScan::kNewest, gap_memory());
         scan.next();) {
      if (size.is_full()) {
        rest = {scan.key(), request.keys.end};
        break;
      }
      slice.push_back({scan.key(), scan.position(), scan.head().version.lease});
      size.add(slice.back().key);
      if (request.prev_kv && has_room_for(scan)) response.prev_kvs.push_back(scan.key_value());
    }
    for (const Deleted& deleted : slice) delete_key(deleted);
    response.deleted += slice.size();
  }
  response.revision = present();
  return response;
}

void Store::delete_key(const Deleted& deleted) {
  attach(deleted.key, deleted.lease, {});
  change(deleted.key, deleted.position, {});
}

// `before` is the key's present version, if it exists. An empty record deletes it.
void Store::change(BytesView key, Position before, const Bytes& record) {
  if (record.empty()) {
    counts_.remove(key);
  } else if (!before) {
    counts_.add(key);
  }
  ++(record.empty() ? tally_.deletes : tally_.puts);
  tally_.keys += (record.empty() ? 0 : 1) - (before ? 1 : 0);
  const Position at{revision_.next(), changes_++};
  const Bytes version = version_key(key, at);
  backend_.put(version, record);
  written_bytes_ += version.size() + record.size();
  backend_.put(change_key(at), encode(Change{before, record.empty(), key}));
  digest_ = combine(digest_, hash_bytes(record, hash_bytes(version)));
}

void Store::finish_request() {
  if (changes_ == 0) return;
  counts_.settle();
  revision_ = revision_.next();
  drop_unreadable(kDropsPerChange * std::exchange(changes_, 0));
}

// Removes the first changes before the compacted revision, and what each of them has made
// unreadable: the version before it, and its own if it has deleted the key. No request sees whether
// this has happened yet.
void Store::drop_unreadable(std::uint64_t changes_max) {
  if (number_of(dropped_.revision) >= compacted_) return;
  while (drop_slice(changes_max)) {
  }
}

// Counts `changes_max` down. True: there is more to remove.
bool Store::drop_slice(std::uint64_t& changes_max) {
  std::vector<Bytes> unreadable;
  SliceSize size;
  const std::unique_ptr<Cursor> cursor = backend_.cursor_for_changes(dropped_.revision);
  for (cursor->seek(change_key(dropped_));; cursor->next()) {
    const bool is_change = cursor->valid() && cursor->key().starts_with(kChanges);
    dropped_ = is_change ? position_of_change(cursor->key()) : Position{revision_.next(), 0};
    if (size.is_full()) break;
    // The changes of the compacted revision stay, because a watch may still begin there.
    if (changes_max-- == 0 || number_of(dropped_.revision) >= compacted_) break;
    const Change change = decode_change(cursor->value());
    size.add(change.key);
    unreadable.emplace_back(cursor->key());
    if (change.before) unreadable.push_back(version_key(change.key, change.before));
    if (change.deletes) unreadable.push_back(version_key(change.key, dropped_));
  }
  for (const Bytes& record : unreadable) backend_.erase(record);
  return size.is_full();
}

}  // namespace plumbline::mvcc
