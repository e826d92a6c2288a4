#include "nodes/etcd/state/indexed_backend.h"

#include <algorithm>

#include "nodes/base/little_endian.h"
#include "nodes/base/marks.h"

namespace plumbline::etcd {
namespace {

constexpr std::uint64_t kShareOfSegments = 16;
constexpr std::uint64_t kShareOfChanges = 16;
constexpr std::uint64_t kStepsOfLending = 128;
constexpr std::uint64_t kKnownSegmentBytes = 128;  // without its keys

}  // namespace

IndexedBackend::IndexedBackend(storage::Engine& engine, std::uint64_t bytes_max)
    : BatchBackend(engine),
      records_(engine),
      bytes_max_(bytes_max),
      keys_(engine),
      heads_(bytes_max - bytes_max / kShareOfSegments),
      segment_bytes_max_(bytes_max / kShareOfSegments) {}

void IndexedBackend::start_index(Yield& yield, World& world, std::uint64_t bytes_max) {
  const bool has_changes = committed_ > Revision(1);
  changes_ = {has_changes ? committed_.next() : Revision(), bytes_max / kShareOfChanges};
  keys_.start(yield, world, bytes_max - bytes_max / kShareOfChanges);
}

void IndexedBackend::keep_attempt() {
  keys_.keep_attempt();
  changes_.keep_attempt();
  new_versions_of_attempt_ = 0;
  is_in_attempt_ = false;
  if (marks::unusual("etcd.head_forgotten")) heads_of_attempt_.clear();
  for (const auto& [key, head] : heads_of_attempt_) heads_.put(key, head);
  heads_of_attempt_.clear();
  segments_of_attempt_.clear();
}

void IndexedBackend::drop_attempt() {
  keys_.begin_attempt();
  changes_.drop_attempt();
  new_versions_.resize(new_versions_.size() - std::exchange(new_versions_of_attempt_, 0));
  is_in_attempt_ = true;
  for (const Bytes& first : segments_of_attempt_) segments_.erase(first);
  segments_of_attempt_.clear();
  heads_of_attempt_.clear();
}

void IndexedBackend::note_commit(Revision revision) {
  committed_ = revision;
  keys_.note_commit();
  if (keys_.before_attempt()) heads_ = HeadIndex(bytes_max_ - segment_bytes_max_);
  for (KnownRecord& one : std::exchange(new_versions_, {}))
    values_->put(one.key, std::move(one.value));
  share_memory();
}

bool IndexedBackend::do_all_values_fit() const {
  const std::optional<mvcc::KeyIndex>& index = keys_.before_attempt();
  return index && HotValues::memory_for(index->keys(), index->value_bytes()) <= bytes_max_;
}

mvcc::Backend::Index IndexedBackend::index() const {
  return {keys_.with_writes(), mvcc::KeyIndex::kNever.previous()};
}

bool IndexedBackend::copy_hot(BytesView version_key, Bytes& record) const {
  return values_->copy(version_key, record);
}

void IndexedBackend::share_memory() {
  const std::uint64_t index = heads_.bytes() + segment_bytes_;
  values_->shrink_to(bytes_max_ - std::min(index, bytes_max_));
  // In steps, because each change takes the lock of the cache.
  const std::uint64_t step = bytes_max_ / kStepsOfLending + 1;
  records_.lend_cache(index + (values_->bytes() + step / 2) / step * step);
}

Bytes IndexedBackend::known_version_of(BytesView key) const {
  Bytes version = mvcc::first_version_key(key);
  const mvcc::KeyIndex* const index = keys_.with_writes_of(version);
  const std::optional<mvcc::Head> head = index ? index->head_of(version) : heads_.find(key);
  if (!head) return {};
  mvcc::append_position(version, head->position);
  return version;
}

// Hot values displace blocks from the cache. So a command that searched for such a value would wait
// for a worker, and all later commands with it. A write forgets the head at once, so this is also
// right during an attempt.
std::optional<KnownRecord> IndexedBackend::find_hot(BytesView group) const {
  Bytes version = known_version_of(mvcc::key_of_group(group));
  const Bytes* const record = version.empty() ? nullptr : values_->find(version);
  if (record == nullptr) return std::nullopt;
  return KnownRecord{std::move(version), *record};
}

void IndexedBackend::learn_head(BytesView key, const KnownRecord& newest) {
  const std::optional<mvcc::Version> version = mvcc::decode_version(newest.value);
  if (version && !knows_head_of(key)) heads_.put(key, {mvcc::position_of(newest.key), *version});
}

void IndexedBackend::keep_hot(KnownRecord version) {
  values_->put(version.key, std::move(version.value));
  share_memory();
}

// The event of a put reads the new version, and the next event of that key reads it again as the
// previous one. What an attempt reads is not kept, because its writes may be taken back.
std::optional<Bytes> IndexedBackend::get(BytesView key) const {
  if (is_in_attempt_ || mvcc::group_in(key).empty()) return BatchBackend::get(key);
  if (!new_versions_.empty() && new_versions_.back().key == key) return new_versions_.back().value;
  if (const Bytes* const hot = values_->find(key)) return *hot;
  std::optional<Bytes> record = BatchBackend::get(key);
  const bool is_new = mvcc::position_of(key).revision > committed_;
  if (is_new && record && record->size() <= HotValues::kRecordBytesMax)
    new_versions_.push_back({Bytes(key), *record});
  return record;
}

bool IndexedBackend::knows_head_of(BytesView key) const {
  return keys_.before_attempt() || heads_.find(key);
}

std::optional<mvcc::Head> IndexedBackend::head_of(BytesView key) const {
  const Bytes group = mvcc::first_version_key(key);
  if (const mvcc::KeyIndex* const index = keys_.with_writes_of(group)) return index->head_of(group);
  const std::optional<mvcc::Head> known = heads_.find(key);
  return known ? known : BatchBackend::head_of(key);
}

std::unique_ptr<mvcc::Cursor> IndexedBackend::cursor_for_changes(Revision first) const {
  if (auto recent = changes_.cursor(first, *this)) return recent;
  return committed_ && first > committed_ ? wrap(records_.cursor_in_writes()) : cursor();
}

IndexedBackend::Segments::iterator IndexedBackend::known_segment_before(BytesView key) const {
  auto segment = segments_.lower_bound(key);
  if (segment == segments_.begin()) return segments_.end();
  const std::optional<Bytes>& end = (--segment)->second.end;
  return !end || key <= *end ? segment : segments_.end();
}

mvcc::Segment IndexedBackend::segment_before(BytesView key) const {
  if (const auto known = known_segment_before(key); known != segments_.end())
    return {known->first, known->second.keys};
  mvcc::Segment segment = BatchBackend::segment_before(key);
  KnownSegment known{.keys = segment.keys};
  const std::unique_ptr<mvcc::Cursor> next = cursor_before(mvcc::kAfterCounts);
  next->seek(mvcc::count_key(key));
  if (next->valid() && next->key().starts_with(mvcc::kCounts))
    known.end = next->key().substr(mvcc::kCounts.size());
  if (segment_bytes_ > segment_bytes_max_) {
    segments_.clear();
    segments_of_attempt_.clear();
    segment_bytes_ = 0;
  }
  segment_bytes_ += kKnownSegmentBytes + segment.first.size() + (known.end ? known.end->size() : 0);
  segments_[segment.first] = std::move(known);
  segments_of_attempt_.push_back(segment.first);
  return segment;
}

void IndexedBackend::put(BytesView key, BytesView value) {
  if (key.starts_with(mvcc::kVersionRecords)) note_version(key, value);
  if (key.starts_with(mvcc::kChanges)) changes_.add(key, value);
  if (key.starts_with(mvcc::kCounts))
    note_count(key.substr(mvcc::kCounts.size()), number_at<std::uint64_t>(value, 0));
  BatchBackend::put(key, value);
}

// An erased version is never the head of its key.
void IndexedBackend::erase(BytesView key) {
  if (key.starts_with(mvcc::kCounts)) segments_.erase(Bytes(key.substr(mvcc::kCounts.size())));
  if (key.starts_with(mvcc::kVersionRecords)) {
    erased_.add(key);
    keys_.note_write(key, std::nullopt);
  }
  BatchBackend::erase(key);
}

// The old head goes at once, and the new one counts when the attempt does.
void IndexedBackend::note_version(BytesView key, BytesView record) {
  keys_.note_write(key, record);
  if (!record.empty() && record.size() <= HotValues::kRecordBytesMax && do_all_values_fit()) {
    new_versions_.push_back({Bytes(key), Bytes(record)});
    ++new_versions_of_attempt_;
  }
  if (keys_.before_attempt() && heads_.bytes() == 0) return;
  Bytes client_key = mvcc::key_of_group(mvcc::group_of(key));
  heads_.forget(client_key);
  const std::optional<mvcc::Version> version = mvcc::decode_version(record);
  // The same attempt may have put the key that it now deletes.
  if (!version) return heads_of_attempt_.clear();
  heads_of_attempt_.emplace_back(std::move(client_key),
                                 mvcc::Head{mvcc::position_of(key), *version});
}

void IndexedBackend::note_count(BytesView first, std::uint64_t keys) {
  if (const auto known = segments_.find(first); known != segments_.end()) {
    known->second.keys = keys;
    segments_of_attempt_.emplace_back(first);
  } else if (const auto divided = known_segment_before(first); divided != segments_.end()) {
    divided->second.end = first;
  }
}

}  // namespace plumbline::etcd
