#include "nodes/etcd/mvcc/index_scan.h"

#include <algorithm>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/marks.h"

namespace plumbline::mvcc {
namespace {

// These cost about as much as one move of a cursor.
constexpr std::uint64_t kIndexedKeysPerMove = 8;
constexpr std::uint64_t kValueBytesPerMove = 16 << 10;
// One step may pass thousands of erased records, so a short range only searches.
constexpr std::uint64_t kValuesWithoutSteps = 32;
// A cursor pays for a run of keys that have few versions to step over.
constexpr int kSteppedVersionsMax = 4;

}  // namespace

IndexScan::IndexScan(const Backend& backend, const Backend::Index& index, Span groups, Revision at)
    : backend_(backend),
      walk_(*index.keys, std::move(groups), std::min(at, index.last),
            [&backend] { return backend.may_go_on(); }) {}

bool IndexScan::next() {
  values_in_a_row_ = std::exchange(value_, std::nullopt) ? values_in_a_row_ + 1 : 0;
  return (++keys_ % kIndexedKeysPerMove != 0 || backend_.may_go_on()) && walk_.next();
}

bool IndexScan::skip_to(BytesView key) {
  const Bytes group = first_version_key(key);
  walk_.skip_to(group);
  if (next() && walk_.group() == group) return true;
  walk_.skip_to(group);
  return false;
}

BytesView IndexScan::value() {
  if (value_) return *value_;
  value_.emplace();
  if (walk_.entry().value_bytes == 0) return *value_;
  for (std::uint64_t paid = 0; paid < walk_.entry().value_bytes; paid += kValueBytesPerMove) {
    if (!backend_.may_go_on()) return *value_;
  }
  const std::optional<Version> version = decode_version(read_record().value_or(BytesView()));
  PLUMB_ASSERT(version || !backend_.may_go_on(), "the key index has a version without a record");
  if (version) value_ = version->value;
  return *value_;
}

std::optional<BytesView> IndexScan::read_record() {
  record_key_ = walk_.group();
  append_position(record_key_, walk_.entry().head().position);
  if (backend_.copy_hot(record_key_, record_)) return record_;
  if (values_in_a_row_ > 0 && walk_.entry().version <= kSteppedVersionsMax) return step_to_record();
  record_ = backend_.get(record_key_).value_or(Bytes());
  return record_;
}

std::optional<BytesView> IndexScan::step_to_record() {
  const bool is_near =
      std::exchange(keys_at_cursor_, keys_) + 1 == keys_ &&
      (values_in_a_row_ >= kValuesWithoutSteps || marks::unusual("mvcc.early_steps"));
  if (cursor_ == nullptr) cursor_ = backend_.cursor();
  const auto is_there = [this] { return cursor_->valid() && cursor_->key() == record_key_; };
  for (int steps = 0; is_near && steps < kSteppedVersionsMax && cursor_->valid(); ++steps) {
    cursor_->next();
    if (is_there()) return cursor_->value();
  }
  cursor_->seek(record_key_);
  return is_there() ? std::optional(cursor_->value()) : std::nullopt;
}

}  // namespace plumbline::mvcc
