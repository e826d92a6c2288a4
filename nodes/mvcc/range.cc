#include <algorithm>
#include <compare>
#include <limits>

#include "nodes/mvcc/key_scan.h"
#include "nodes/mvcc/store.h"

namespace plumbline::mvcc {
namespace {

// Of a bound, 0 means that there is none.
bool within(Revision revision, std::int64_t min, std::int64_t max) {
  return (min == 0 || number_of(revision) >= min) && (max == 0 || number_of(revision) <= max);
}

bool passes(const RangeRequest& request, const KeyScan& scan) {
  return within(scan.mod_revision(), request.min_mod_revision, request.max_mod_revision) &&
         within(scan.version().create_revision, request.min_create_revision,
                request.max_create_revision);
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
void sort(const RangeRequest& request, std::vector<KeyValue>& kvs) {
  std::stable_sort(kvs.begin(), kvs.end(), [&](const KeyValue& a, const KeyValue& b) {
    const auto order = order_of(a, b, request.target);
    return request.order == SortOrder::kDescend ? order > 0 : order < 0;
  });
}

}  // namespace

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
  if (request.count_only) {
    response.count = count(request.keys, at);
    return response;
  }
  const bool sorted = request.target != SortTarget::kKey || request.order == SortOrder::kDescend;
  const bool by_value = request.target == SortTarget::kValue;
  const std::size_t limit =
      request.limit > 0 ? request.limit : std::numeric_limits<std::int64_t>::max();
  std::vector<KeyValue>& kvs = response.kvs;
  for (KeyScan scan(backend_, request.keys, at); scan.next();) {
    ++response.count;
    if (!passes(request, scan)) continue;
    if (!sorted && kvs.size() == limit) {
      response.more = true;
      break;
    }
    kvs.push_back(scan.key_value(!request.keys_only || by_value));
  }
  if (response.more) response.count = count_page(request, response, at);
  if (sorted) sort(request, kvs);
  if (kvs.size() > limit) {
    kvs.resize(limit);
    response.more = true;
  }
  if (request.keys_only && by_value) {
    for (KeyValue& kv : kvs) kv.value.clear();
  }
  return response;
}

std::uint64_t Store::count(const KeyRange& keys, Revision at) const {
  if (at == present()) return counts_.count(keys);
  if (const auto known = pages_.find(keys, at)) return *known;
  if (const auto known = known_ ? known_->find(keys, at) : std::nullopt) return *known;
  return KeyScan(backend_, keys, at).count();
}

// `page` has the first keys of the range, and its count is that of the keys that were visited.
std::uint64_t Store::count_page(const RangeRequest& request, const RangeResponse& page,
                                Revision at) {
  const std::uint64_t all = count(request.keys, at);
  const bool filtered = page.count != page.kvs.size() + 1;
  if (!filtered) {
    // The usual next request.
    KeyRange rest{page.kvs.back().key + '\0', request.keys.end};
    pages_.remember(std::move(rest), at, all - page.kvs.size());
  }
  return all;
}

}  // namespace plumbline::mvcc
