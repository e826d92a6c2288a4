#include "nodes/etcd/mvcc/key_scan.h"

#include <utility>

namespace plumbline::mvcc {
namespace {

// A key has few versions, or many. So a few are passed one by one before the backend has to search.
constexpr int kStepsBeforeSeek = 4;

// A backend may keep erased versions for a while, so that one step passes thousands. A key that was
// deleted and put again shows nothing of them, so the first keys of a range are left by a search.
constexpr std::uint64_t kKeysWithoutSteps = 32;

bool may_have_many_older(BytesView record) {
  const std::optional<Version> version = decode_version(record);
  return !version || version->version > kStepsBeforeSeek;
}

// Whether `end` is that of the range with only this key. Leaving the key would be a search in vain.
bool ends_after(BytesView end, BytesView group) {
  return end.size() == group.size() && end.ends_with('\x01') &&
         end.starts_with(group.substr(0, group.size() - 1));
}

// From the first version that can matter.
Span versions_at(const KeyRange& keys, Revision at) {
  Span versions = versions_in(keys);
  if (keys.single()) versions.begin = version_key(keys.key, {at, ~std::uint32_t{0}});
  return versions;
}

}  // namespace

KeyScan::KeyScan(const Backend& backend, Span versions, Revision at, const GapMemory& gaps)
    : KeyScan(backend, at) {
  if (const Backend::Index index = backend.index(); index.keys != nullptr) {
    indexed_ = std::make_unique<IndexScan>(backend, index, std::move(versions), at);
  } else {
    open_records(backend.cursor(), std::move(versions), gaps);
  }
}

KeyScan::KeyScan(const Backend& backend, const KeyRange& keys, Revision at, const GapMemory& gaps)
    : KeyScan(backend, at) {
  if (const Backend::Index index = backend.index(); index.keys != nullptr) {
    indexed_ = std::make_unique<IndexScan>(backend, index, versions_in(keys), at);
  } else {
    open_records(keys, gaps);
  }
}

// An index knows only the ends of revisions.
KeyScan KeyScan::after(const Backend& backend, const KeyRange& keys, Position change) {
  KeyScan scan(backend, change.revision);
  scan.last_sub_ = change.sub;
  scan.open_records(keys, {});
  return scan;
}

void KeyScan::open_records(const KeyRange& keys, const GapMemory& gaps) {
  open_records(keys.single() ? backend_->cursor_in_group() : backend_->cursor(),
               versions_at(keys, at_), keys.single() ? GapMemory() : gaps);
}

void KeyScan::open_records(std::unique_ptr<Cursor> cursor, Span versions, const GapMemory& gaps) {
  gaps_ = gaps;
  cursor_ = std::move(cursor);
  end_ = std::move(versions.end);
  cursor_->seek(versions.begin);
}

bool KeyScan::next() {
  if (indexed_) return indexed_->next();
  if (!walk_ && ends_after(end_, group_)) return false;
  if (!group_.empty()) leave_group();
  for (; cursor_->valid() && cursor_->key() < end_; leave_absent_key()) {
    group_ = group_of(cursor_->key());
    if (!find_version()) continue;
    if (walk_) walk_->arrive(group_);
    return true;
  }
  if (walk_) walk_->arrive(end_);
  group_.clear();
  return false;
}

void KeyScan::leave_absent_key() {
  if (!walk_ && gaps_.gaps != nullptr) walk_ = std::make_unique<GapWalk>(*backend_, gaps_, at_);
  const std::optional<Bytes> next = walk_ ? walk_->pass(group_) : std::nullopt;
  if (next) {
    cursor_->seek(*next);
  } else {
    leave_group();
  }
}

bool KeyScan::skip_to(BytesView key) {
  if (indexed_) return indexed_->skip_to(key);
  if (!group_.empty()) leave_group();
  group_ = first_version_key(key);
  if (cursor_->valid() && cursor_->key() < group_) cursor_->seek(group_);
  return find_version();
}

std::uint64_t KeyScan::count() {
  if (indexed_) return keys_left();
  std::uint64_t keys = 0;
  while (next()) ++keys;
  return keys;
}

const Version& KeyScan::version() const {
  if (indexed_) {
    version_ = head().version;
    version_.value = indexed_->value();
  }
  return version_;
}

Head KeyScan::head() const {
  if (indexed_) return indexed_->walk().entry().head();
  return {position(), {version_.create_revision, version_.version, version_.lease}};
}

std::size_t KeyScan::value_bytes() const {
  return indexed_ ? indexed_->walk().entry().value_bytes : version_.value.size();
}

Position KeyScan::position() const {
  return indexed_ ? indexed_->walk().entry().head().position : position_of(cursor_->key());
}

KeyValue KeyScan::key_value(bool with_value) const {
  const auto [at, numbers] = head();
  return {.key = key(),
          .value = Bytes(with_value ? version().value : BytesView()),
          .create_revision = numbers.create_revision,
          .mod_revision = at.revision,
          .version = numbers.version,
          .lease = numbers.lease};
}

Bytes KeyScan::value_of(BytesView key) const {
  KeyScan one(*backend_, KeyRange{Bytes(key), {}}, at_);
  return one.next() ? Bytes(one.version().value) : Bytes();
}

bool KeyScan::in_group() const { return cursor_->valid() && cursor_->key().starts_with(group_); }

// Goes to the newest version that is not newer than the revision. False if there is none, or the
// key was deleted with it.
bool KeyScan::find_version() {
  const auto is_later = [this](Position one) {
    return one.revision > at_ || (one.revision == at_ && one.sub > last_sub_);
  };
  for (int steps = 0; in_group() && is_later(position()); ++steps) {
    if (steps < kStepsBeforeSeek) {
      cursor_->next();
    } else {
      cursor_->seek(version_key(key(), {at_, last_sub_}));
    }
  }
  if (!in_group()) return false;
  const std::optional<Version> version = decode_version(cursor_->value());
  if (version) version_ = *version;
  return version.has_value();
}

void KeyScan::leave_group() {
  const int steps_max = ++groups_passed_ <= kKeysWithoutSteps ? 0 : kStepsBeforeSeek;
  for (int steps = 0; in_group(); ++steps) {
    if (steps < steps_max && !may_have_many_older(cursor_->value())) {
      cursor_->next();
    } else {
      Bytes behind = group_;
      behind.back() = '\x01';
      cursor_->seek(behind.append(kPositionBytes, '\0'));  // before each version of the next key
    }
  }
}

}  // namespace plumbline::mvcc
