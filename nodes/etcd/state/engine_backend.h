#pragma once

#include <memory>
#include <optional>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/storage/engine.h"

namespace plumbline::etcd {

// The records of an MVCC store in a storage engine, or in a snapshot of one. After a group of
// calls, the owner checks status() of the engine or the snapshot.
class EngineBackend : public mvcc::Backend {
 public:
  explicit EngineBackend(storage::Engine& engine) : reader_(engine), engine_(&engine) {}
  explicit EngineBackend(const storage::Snapshot& snapshot) : reader_(snapshot) {}

  std::optional<Bytes> get(BytesView key) const override { return reader_.get(key); }
  std::unique_ptr<mvcc::Cursor> cursor() const override { return wrap(reader_.cursor()); }
  std::unique_ptr<mvcc::Cursor> cursor_in_group() const override {
    return wrap(reader_.cursor_in_group());
  }
  std::unique_ptr<mvcc::Cursor> cursor_before(BytesView end) const override {
    return wrap(reader_.cursor_before(end));
  }
  bool may_go_on() const override { return reader_.may_go_on(); }
  // REQUIRES: made of an engine, as for erase().
  void put(BytesView key, BytesView value) override { engine_->put(key, value); }
  void erase(BytesView key) override { engine_->erase(key); }

 protected:
  static std::unique_ptr<mvcc::Cursor> wrap(std::unique_ptr<storage::Cursor> cursor) {
    return std::make_unique<EngineCursor>(std::move(cursor));
  }

 private:
  class EngineCursor final : public mvcc::Cursor {
   public:
    explicit EngineCursor(std::unique_ptr<storage::Cursor> cursor) : cursor_(std::move(cursor)) {}
    void seek(BytesView key) override { cursor_->seek(key); }
    void seek_before(BytesView key) override { cursor_->seek_before(key); }
    void next() override { cursor_->next(); }
    bool valid() const override { return cursor_->valid(); }
    BytesView key() const override { return cursor_->key(); }
    BytesView value() const override { return cursor_->value(); }

   private:
    std::unique_ptr<storage::Cursor> cursor_;
  };

  const storage::Reader& reader_;
  storage::Engine* engine_ = nullptr;
};

}  // namespace plumbline::etcd
