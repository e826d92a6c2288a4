#include "nodes/storage/layer.h"

#include <iterator>
#include <utility>

#include "nodes/base/marks.h"

namespace plumbline::storage {
namespace {

constexpr std::size_t kArenaBlockBytes = 32 << 10;
constexpr std::size_t kSharedBytesMax = kArenaBlockBytes / 8;
constexpr std::uint64_t kBytesPerWrite = 16;
constexpr std::size_t kUnsortedKeyBytesMax = 128 << 10;

const Layer::Write* last_up_to(const Layer::Write* write, Layer::Number last) {
  while (write != nullptr && (write->number > last || write->number == 0)) write = write->older;
  return write;
}

}  // namespace

void* Layer::Arena::do_allocate(std::size_t size, std::size_t alignment) {
  const auto add_block = [this](std::size_t bytes) {
    return blocks_.emplace_back(std::make_unique_for_overwrite<char[]>(bytes)).get();
  };
  if (size > kSharedBytesMax) return add_block(size);
  if (std::align(alignment, size, free_, free_bytes_) == nullptr) {
    free_ = add_block(kArenaBlockBytes);
    free_bytes_ = kArenaBlockBytes;
  }
  void* const memory = free_;
  free_ = static_cast<char*>(free_) + size;
  free_bytes_ -= size;
  return memory;
}

BytesView Layer::Arena::copy(BytesView bytes) {
  char* const memory = static_cast<char*>(do_allocate(bytes.size(), 1));
  return {memory, bytes.copy(memory, bytes.size())};
}

Layer::Layer()
    : keys_(*new (key_memory_.allocate(sizeof(Keys), alignof(Keys))) Keys(&key_memory_)) {
  last_written_.fill(keys_.end());
}

std::uint64_t Layer::bytes_of(BytesView key, std::optional<BytesView> value) {
  return kBytesPerWrite + key.size() + value.value_or(BytesView()).size();
}

Layer::Keys::iterator Layer::lower_bound_from(Keys::iterator hint, BytesView key) const {
  if (hint == keys_.end() || key < hint->first) return keys_.lower_bound(key);
  if (key != hint->first) ++hint;
  return hint == keys_.end() || key <= hint->first ? hint : keys_.lower_bound(key);
}

void Layer::write(BytesView key, std::optional<BytesView> value) {
  bytes_ += bytes_of(key, value);
  void* const memory = value_memory_.allocate(sizeof(Write), alignof(Write));
  if (value) value = value_memory_.copy(*value);
  const std::lock_guard lock(mutex_);
  uncommitted_.push_back(new (memory) Write{nullptr, ++written_, value});
  unsorted_.push_back({key.size(), uncommitted_.back()});
  unsorted_keys_ += key;
  if (unsorted_keys_.size() >= marks::limit("engine.sort_early", kUnsortedKeyBytesMax, 0))
    sort_in();
}

void Layer::sort_in() const {
  BytesView rest = unsorted_keys_;
  for (const auto& [key_bytes, write] : unsorted_) {
    const BytesView key = rest.substr(0, key_bytes);
    rest.remove_prefix(key_bytes);
    const std::size_t kind = key.empty() ? 0 : static_cast<std::uint8_t>(key.front());
    Keys::iterator& at = last_written_[kind % last_written_.size()];
    at = lower_bound_from(at, key);
    if (at == keys_.end() || at->first != key)
      at = keys_.emplace_hint(at, key_memory_.copy(key), nullptr);
    write->older = std::exchange(at->second, write);
  }
  unsorted_.clear();
  unsorted_keys_.clear();
}

void Layer::freeze() {
  const auto lock = lock_for_reading();
  is_frozen_ = true;
}

void Layer::take_back(std::size_t count) {
  const std::lock_guard lock(mutex_);
  for (; uncommitted_.size() > count; uncommitted_.pop_back()) uncommitted_.back()->number = 0;
}

void Layer::commit() {
  if (!uncommitted_.empty()) committed_ = written_;
  uncommitted_.clear();
}

std::unique_lock<std::mutex> Layer::lock_for_reading() const {
  if (is_frozen_) return {};
  std::unique_lock lock(mutex_);
  sort_in();
  return lock;
}

const Layer::Write* Layer::find(BytesView key, Number last) const {
  const auto lock = lock_for_reading();
  const auto found = keys_.find(key);
  return found == keys_.end() ? nullptr : last_up_to(found->second, last);
}

void Layer::Place::seek(BytesView key) {
  const auto lock = layer_.lock_for_reading();
  go_to(layer_.keys_.lower_bound(key));
}

void Layer::Place::seek_before(BytesView key) {
  const auto lock = layer_.lock_for_reading();
  go_before(layer_.keys_.lower_bound(key));
}

void Layer::Place::next() {
  const auto lock = layer_.lock_for_reading();
  go_to(std::next(at_));
}

void Layer::Place::previous() {
  const auto lock = layer_.lock_for_reading();
  go_before(at_);
}

void Layer::Place::go_to(Keys::const_iterator key) {
  at_ = key;
  write_ = valid() ? last_up_to(at_->second, last_) : nullptr;
}

void Layer::Place::go_before(Keys::const_iterator key) {
  go_to(key == layer_.keys_.cbegin() ? layer_.keys_.cend() : std::prev(key));
}

}  // namespace plumbline::storage
