#pragma once

#include <memory>
#include <optional>

#include "nodes/etcd/mvcc/backend.h"
#include "nodes/machine/memory_state.h"

namespace plumbline::mvcc {

// The records are the values of a state in memory.
class MemoryBackend : public Backend, public machine::MemoryState {
 public:
  std::optional<Bytes> get(BytesView key) const override;
  std::unique_ptr<Cursor> cursor() const override;
  void put(BytesView key, BytesView value) override { store(Bytes(key), Bytes(value)); }
  void erase(BytesView key) override { remove(Bytes(key)); }
};

}  // namespace plumbline::mvcc
