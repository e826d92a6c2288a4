#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "nodes/etcd/state/engine_backend.h"

namespace plumbline::etcd {

// The newest versions of single keys, read from the disk together, before the commands that need
// them. By the groups of their records (nodes/etcd/mvcc/layout.h); nothing: the key has no version.
struct KnownRecord {
  Bytes key;
  Bytes value;
};
using NewestVersions = std::map<Bytes, std::optional<KnownRecord>, std::less<>>;

std::optional<KnownRecord> find_newest(const mvcc::Backend& from, BytesView client_key);
void read_newest(const mvcc::Backend& from, BytesView client_key, NewestVersions& into);

// The records of an engine during one batch. What was read ahead is not searched again, unless the
// batch has written the key.
class BatchBackend : public EngineBackend {
 public:
  using EngineBackend::EngineBackend;

  void begin_batch(NewestVersions newest) { newest_ = std::move(newest); }
  // The number of puts and erasures since the last call.
  std::uint64_t take_writes() { return writes_.exchange(0); }
  // The same number, also while a worker writes.
  std::uint64_t writes() const { return writes_; }

  std::unique_ptr<mvcc::Cursor> cursor_in_group() const override;
  void put(BytesView key, BytesView value) override;
  void erase(BytesView key) override;

 private:
  class KnownCursor;
  // The newest version of a key, if a derived class has it in memory.
  virtual std::optional<KnownRecord> find_hot(BytesView /*group*/) const { return std::nullopt; }
  void forget(BytesView written);

  NewestVersions newest_;
  std::atomic<std::uint64_t> writes_ = 0;
};

}  // namespace plumbline::etcd
