#include "nodes/etcd/mvcc/memory_backend.h"

#include <iterator>

namespace plumbline::mvcc {
namespace {

using Map = machine::MemoryState::Values;

class MapCursor final : public Cursor {
 public:
  explicit MapCursor(const Map& map) : map_(map), at_(map.end()) {}

  void seek(BytesView key) override { at_ = map_.lower_bound(key); }
  void seek_before(BytesView key) override {
    at_ = map_.lower_bound(key);
    at_ = at_ == map_.begin() ? map_.end() : std::prev(at_);
  }
  void next() override { ++at_; }
  bool valid() const override { return at_ != map_.end(); }
  BytesView key() const override { return at_->first; }
  BytesView value() const override { return at_->second; }

 private:
  const Map& map_;
  Map::const_iterator at_;
};

}  // namespace

std::optional<Bytes> MemoryBackend::get(BytesView key) const {
  const auto found = values().find(key);
  return found == values().end() ? std::nullopt : std::optional(found->second);
}

std::unique_ptr<Cursor> MemoryBackend::cursor() const {
  return std::make_unique<MapCursor>(values());
}

}  // namespace plumbline::mvcc
