#include "nodes/etcd/state/read_ahead.h"

#include <utility>

#include "nodes/etcd/mvcc/key_scan.h"
#include "nodes/etcd/mvcc/layout.h"

namespace plumbline::etcd {

std::optional<KnownRecord> find_newest(const mvcc::Backend& from, BytesView client_key) {
  const Bytes first = mvcc::version_key(client_key, {mvcc::KeyScan::kNewest, ~std::uint32_t{0}});
  const BytesView group = mvcc::group_of(first);
  const std::unique_ptr<mvcc::Cursor> cursor = from.cursor_in_group();
  cursor->seek(first);
  if (!cursor->valid() || !cursor->key().starts_with(group)) return std::nullopt;
  return KnownRecord{Bytes(cursor->key()), Bytes(cursor->value())};
}

void read_newest(const mvcc::Backend& from, BytesView client_key, NewestVersions& into) {
  into[mvcc::first_version_key(client_key)] = find_newest(from, client_key);
}

// At the newest version of a key, as long as it need not go elsewhere.
class BatchBackend::KnownCursor final : public mvcc::Cursor {
 public:
  explicit KnownCursor(const BatchBackend& backend) : backend_(backend) {}

  void seek(BytesView key) override {
    newest_ = find_known(mvcc::group_in(key));
    if (newest_ != nullptr && *newest_ && key > BytesView((*newest_)->key)) newest_ = nullptr;
    if (newest_ == nullptr) searched().seek(key);
  }
  void seek_before(BytesView key) override {
    newest_ = nullptr;
    searched().seek_before(key);
  }
  void next() override {
    if (newest_ != nullptr) searched().seek(std::exchange(newest_, nullptr)->value().key);
    if (cursor_->valid()) cursor_->next();  // it may have missed the record in memory
  }
  bool valid() const override {
    return newest_ != nullptr ? newest_->has_value() : cursor_ != nullptr && cursor_->valid();
  }
  BytesView key() const override {
    return newest_ != nullptr ? BytesView((*newest_)->key) : cursor_->key();
  }
  BytesView value() const override {
    return newest_ != nullptr ? BytesView((*newest_)->value) : cursor_->value();
  }

 private:
  const std::optional<KnownRecord>* find_known(BytesView group) {
    const auto found = backend_.newest_.find(group);
    if (found != backend_.newest_.end()) return &found->second;
    hot_ = group.empty() ? std::nullopt : backend_.find_hot(group);
    return hot_ ? &hot_ : nullptr;
  }
  mvcc::Cursor& searched() {
    if (cursor_ == nullptr) cursor_ = backend_.EngineBackend::cursor_in_group();
    return *cursor_;
  }

  const BatchBackend& backend_;
  const std::optional<KnownRecord>* newest_ = nullptr;
  std::optional<KnownRecord> hot_;
  std::unique_ptr<mvcc::Cursor> cursor_;
};

std::unique_ptr<mvcc::Cursor> BatchBackend::cursor_in_group() const {
  return std::make_unique<KnownCursor>(*this);
}

void BatchBackend::put(BytesView key, BytesView value) {
  forget(key);
  ++writes_;
  EngineBackend::put(key, value);
}

void BatchBackend::erase(BytesView key) {
  forget(key);
  ++writes_;
  EngineBackend::erase(key);
}

void BatchBackend::forget(BytesView written) {
  const auto found = newest_.find(mvcc::group_in(written));
  if (found != newest_.end()) newest_.erase(found);
}

}  // namespace plumbline::etcd
