#include "nodes/etcd/state/hot_values.h"

#include <deque>
#include <mutex>
#include <utility>

#include "nodes/base/hash.h"
#include "nodes/base/number_map.h"

namespace plumbline::etcd {
namespace {

// With its place in the table, and what the allocator rounds up.
std::uint64_t memory_of_hot(const Bytes& record) { return 112 + record.size() / 8 * 9; }

}  // namespace

// By the hash of the key. Keys with one hash only displace each other, because no two versions have
// the same position.
struct HotValues::Table {
  struct Value {
    mvcc::Position position;
    Bytes record;
  };
  NumberMap<Value> values;
  std::deque<std::uint64_t> arrivals;
  std::mutex mutex;  // between changes and copy()
};

std::uint64_t HotValues::memory_for(std::uint64_t keys, std::uint64_t value_bytes) {
  static const std::uint64_t of_key = memory_of_hot(mvcc::encode(mvcc::Version()));
  return keys * of_key + value_bytes / 8 * 9;
}

HotValues::HotValues() : table_(std::make_unique<Table>()) {}

HotValues::~HotValues() = default;

const Bytes* HotValues::find(BytesView version_key) const {
  const Table::Value* const value = table_->values.find(hash_bytes(mvcc::group_of(version_key)));
  const bool is_same = value != nullptr && value->position == mvcc::position_of(version_key);
  return is_same ? &value->record : nullptr;
}

bool HotValues::copy(BytesView version_key, Bytes& record) const {
  const std::lock_guard lock(table_->mutex);
  const Bytes* const found = find(version_key);
  if (found != nullptr) record = *found;
  return found != nullptr;
}

void HotValues::put(BytesView version_key, Bytes record) {
  const std::lock_guard lock(table_->mutex);
  const std::uint64_t hash = hash_bytes(mvcc::group_of(version_key));
  const mvcc::Position position = mvcc::position_of(version_key);
  Table::Value& value = table_->values[hash];
  if (position <= value.position) return;
  if (value.position) {
    bytes_ -= memory_of_hot(value.record);
  } else {
    table_->arrivals.push_back(hash);
  }
  bytes_ += memory_of_hot(record);
  value = {position, std::move(record)};
}

void HotValues::shrink_to(std::uint64_t bytes_max) {
  const std::lock_guard lock(table_->mutex);
  for (; bytes_ > bytes_max; table_->arrivals.pop_front())
    bytes_ -= memory_of_hot(table_->values.take(table_->arrivals.front()).record);
}

}  // namespace plumbline::etcd
