#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/etcd/executor.h"

namespace plumbline::discovery {

// Linearizable reads and conditional writes on the replicated MVCC machine.
class Table {
 public:
  struct Row {
    Bytes key;
    Bytes value;
    std::int64_t revision = 0;  // of its last change; 0: the row does not exist
  };

  Table(World& world, etcd::Executor& executor) : world_(world), executor_(executor) {}

  Result<Row> get(Yield& yield, const Bytes& key);
  // All rows whose keys begin with `prefix`. REQUIRES: it ends with '/'.
  Result<std::vector<Row>> list(Yield& yield, const Bytes& prefix);
  // Writes the row, or removes it. Errors: kExists when it has changed since it was read; after
  // others, the outcome is unknown.
  Status replace(Yield& yield, const Row& read, const std::optional<Bytes>& value);
  bool leads() const { return executor_.leads(); }

 private:
  Result<std::vector<Row>> read_range(Yield& yield, const Bytes& key, const Bytes& end);
  etcd::Executor::Answer run(Yield& yield, etcd::Method method, const Bytes& message);

  World& world_;
  etcd::Executor& executor_;
};

}  // namespace plumbline::discovery
