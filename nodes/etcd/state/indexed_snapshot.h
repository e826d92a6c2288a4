#pragma once

#include <memory>
#include <optional>

#include "nodes/etcd/mvcc/key_index.h"
#include "nodes/etcd/state/engine_backend.h"
#include "nodes/etcd/state/hot_values.h"

namespace plumbline::etcd {

// What a member has in memory about its last commit. A worker may read it, but only the event loop
// may copy or destroy it.
struct Remembered {
  std::optional<mvcc::KeyIndex> keys;
  Revision revision;
  std::shared_ptr<const HotValues> values;
};

// The records of a snapshot, for a read that uses the member's memory first.
class IndexedSnapshot final : public EngineBackend {
 public:
  // REQUIRES: both are of the same commit, and outlive this.
  IndexedSnapshot(const storage::Snapshot& snapshot, const Remembered& remembered)
      : EngineBackend(snapshot), remembered_(remembered) {}

  std::optional<Bytes> get(BytesView key) const override {
    if (Bytes record; !mvcc::group_in(key).empty() && copy_hot(key, record)) return record;
    return EngineBackend::get(key);
  }
  Index index() const override {
    return {remembered_.keys ? &*remembered_.keys : nullptr, remembered_.revision};
  }
  bool copy_hot(BytesView version_key, Bytes& record) const override {
    return remembered_.values != nullptr &&
           mvcc::position_of(version_key).revision <= remembered_.revision &&
           remembered_.values->copy(version_key, record);
  }

 private:
  const Remembered& remembered_;
};

}  // namespace plumbline::etcd
