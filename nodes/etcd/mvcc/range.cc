#include "nodes/etcd/mvcc/range.h"

#include <algorithm>
#include <compare>
#include <limits>
#include <utility>
#include <vector>

#include "nodes/etcd/mvcc/change_scan.h"
#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/store.h"

namespace plumbline::mvcc {
namespace {

// Of a bound, 0 means that there is none.
bool within(Revision revision, std::int64_t min, std::int64_t max) {
  return (min == 0 || number_of(revision) >= min) && (max == 0 || number_of(revision) <= max);
}

std::strong_ordering order_of(const KeyValue& a, const KeyValue& b, SortTarget target) {
  switch (target) {
    case SortTarget::kKey: return a.key <=> b.key;
    case SortTarget::kVersion: return a.version <=> b.version;
    case SortTarget::kCreate: return a.create_revision <=> b.create_revision;
    case SortTarget::kMod: return a.mod_revision <=> b.mod_revision;
    case SortTarget::kValue: return a.value <=> b.value;
  }
  return std::strong_ordering::equal;
}

// Without an order, all targets but the key are sorted in ascending order. Keys that are equal in
// the target stay in order of keys.
bool comes_before(const RangeRequest& request, const KeyValue& a, const KeyValue& b) {
  const auto order = order_of(a, b, request.target);
  return request.order == SortOrder::kDescend ? order > 0 : order < 0;
}

std::uint64_t memory_of(const KeyValue& kv) { return memory_for(kv.key.size() + kv.value.size()); }

// The keys that were created after one revision and up to another, less the deleted ones. Nothing
// if there are more than `changes_max` changes between the two.
std::optional<std::int64_t> count_added(const Backend& backend, const KeyRange& keys,
                                        Revision after, Revision until, std::uint64_t changes_max) {
  if (until == after) return 0;
  if (until.value - after.value > changes_max) return std::nullopt;
  std::int64_t added = 0;
  for (ChangeScan scan(backend, {after.next(), 0});
       scan.next() && scan.position().revision <= until;) {
    if (changes_max-- == 0) return std::nullopt;
    if (keys.contains(scan.key())) added += scan.added_keys();
  }
  return added;
}

}  // namespace

bool passes(const RangeRequest& request, const KeyScan& scan) {
  const Head head = scan.head();
  return within(head.position.revision, request.min_mod_revision, request.max_mod_revision) &&
         within(head.version.create_revision, request.min_create_revision,
                request.max_create_revision);
}

std::size_t limit_of(const RangeRequest& request) {
  return request.limit > 0 ? request.limit : std::numeric_limits<std::int64_t>::max();
}

Answer<OperationResponse> Store::read(const Operation& operation, const Reading& reading) {
  reading_ = &reading;
  read_bytes_ = 0;
  Answer<OperationResponse> answer = apply(operation);
  if (is_over_limit()) answer = Refusal::kResponseTooLarge;
  reading_ = nullptr;
  return answer;
}

std::optional<Refusal> Store::refusal_of(const RangeRequest& range) const {
  if (range.revision > number_of(revision_)) return Refusal::kFutureRevision;
  if (range.revision > 0 && range.revision < compacted_) return Refusal::kCompacted;
  return std::nullopt;
}

RangeResponse Store::execute(const RangeRequest& request) {
  counts_.settle();
  RangeResponse response;
  response.revision = present();
  const Revision at = request.revision > 0 ? Revision(request.revision) : present();
  const bool collects = !request.count_only && !is_over_limit();
  if (collects && request.in_order_of_keys()) {
    read_in_order(request, at, response);
  } else if (collects) {
    const std::uint64_t left = reading_ ? reading_->bytes_max - read_bytes_ : Reading::kUnlimited;
    read_bytes_ +=
        read_sorted(request, KeyScan(backend_, request.keys, at, gap_memory()), left, response);
  }
  if (is_over_limit() ? needs_counts_ : request.count_only)
    response.count = count(request.keys, at);
  return response;
}

void Store::read_in_order(const RangeRequest& request, Revision at, RangeResponse& response) {
  const bool is_taken = reading_ != nullptr && reading_->take;
  std::size_t returned = 0;
  Bytes last;                // that was returned
  std::uint64_t passed = 0;  // keys up to that one
  for (KeyScan scan(backend_, request.keys, at, gap_memory()); scan.next();) {
    ++response.count;
    if (!passes(request, scan)) continue;
    response.more = returned == limit_of(request);
    if (response.more) break;
    if (is_taken) {
      Bytes key = scan.key();
      const std::uint64_t bytes =
          kTakenKeyBytes + key.size() + (request.keys_only ? 0 : scan.value_bytes());
      read_bytes_ += bytes;
      if (is_over_limit() && !reading_->ends_early) return;
      response.more = is_over_limit() && returned > 0;
      if (response.more) break;
      reading_->take(key, scan);
      last = std::move(key);
    } else {
      response.kvs.push_back(scan.key_value(!request.keys_only));
      read_bytes_ += memory_of(response.kvs.back());
      if (is_over_limit()) return;
    }
    ++returned;
    passed = response.count;
  }
  if (is_taken) read_bytes_ = 0;  // what was taken has fitted
  if (!response.more) return;
  response.count = count_page(request.keys, at, is_taken ? last : response.kvs.back().key, passed);
}

// With a limit, it holds at most twice as many keys. With an index, it reads only the values that
// it returns. Their memory counts all the same, so that all members find the same size.
std::uint64_t read_sorted(const RangeRequest& request, KeyScan scan, std::uint64_t bytes_max,
                          RangeResponse& response) {
  std::uint64_t bytes = 0;
  const bool by_value = request.target == SortTarget::kValue;
  const bool has_values = !request.keys_only || by_value;
  const bool reads_later = has_values && !by_value && request.limit > 0 && scan.has_index();
  const std::size_t limit = limit_of(request);
  using Candidate = std::pair<KeyValue, std::uint64_t>;  // with its memory
  std::vector<Candidate> kvs;
  const auto keep_first = [&] {
    std::ranges::stable_sort(kvs, std::bind_front(comes_before, std::cref(request)),
                             &Candidate::first);
    for (; kvs.size() > limit; kvs.pop_back()) {
      bytes -= kvs.back().second;
      response.more = true;
    }
  };
  while (scan.next()) {
    ++response.count;
    if (!passes(request, scan)) continue;
    KeyValue kv = scan.key_value(by_value);
    if (response.more && !comes_before(request, kv, kvs[limit - 1].first)) continue;
    const std::uint64_t memory = memory_for(kv.key.size() + (has_values ? scan.value_bytes() : 0));
    bytes += memory;
    if (bytes > bytes_max) return bytes;
    if (has_values && !by_value && !reads_later) kv.value = scan.version().value;
    kvs.emplace_back(std::move(kv), memory);
    if (kvs.size() / 2 >= limit) keep_first();
  }
  keep_first();
  response.kvs.reserve(kvs.size());
  for (auto& [kv, memory] : kvs) {
    if (reads_later) kv.value = scan.value_of(kv.key);
    if (request.keys_only) kv.value.clear();
    response.kvs.push_back(std::move(kv));
  }
  return bytes;
}

// A walk over records reads the values too. The changes since an earlier count have none.
// If the range had 100 keys at revision 50, and revisions 51 to 53 have created two of its keys and
// deleted one, it has 101 at revision 53.
std::uint64_t Store::count(const KeyRange& keys, Revision at) {
  const PageCounts::Page* known = pages_.find_latest(keys, at);
  if (known == nullptr && known_ != nullptr) known = known_->find_latest(keys, at);
  if (known != nullptr && known->at == at) return known->keys;
  if (backend_.index().keys != nullptr) return KeyScan(backend_, keys, at).count();
  std::optional<std::int64_t> added;
  // An earlier count helps only if no compaction has removed changes after it.
  if (known != nullptr && number_of(known->at) >= compacted_) {
    added = count_added(backend_, keys, known->at, at,
                        std::min(known->keys, 2 * KeyCounts::kSegmentKeys));
  }
  const std::uint64_t all = added ? known->keys + *added : count_anew(keys, at);
  // The count of an unfinished revision is not kept, because its transaction may still change it.
  if (at <= revision_ && all > 1) pages_.remember(keys, at, all);
  return all;
}

// Takes the later changes back, unless there are more of them than keys to walk over.
std::uint64_t Store::count_anew(const KeyRange& keys, Revision at) const {
  const std::uint64_t now = counts_.count(keys, gap_memory());
  const std::optional<std::int64_t> added = count_added(backend_, keys, at, present(), now);
  return added ? now - *added : KeyScan(backend_, keys, at, gap_memory()).count();
}

// A page ends with the key `last`. Up to there, the range has `passed` keys.
std::uint64_t Store::count_page(const KeyRange& keys, Revision at, BytesView last,
                                std::uint64_t passed) {
  const std::uint64_t all = count(keys, at);
  // The rest of a transaction may still change the keys of its revision.
  if (at > revision_) return all;
  pages_.remember({Bytes(last) + '\0', keys.end}, at, all - passed);  // the usual next request
  return all;
}

}  // namespace plumbline::mvcc
