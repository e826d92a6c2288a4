#pragma once

#include <cstdint>

#include "nodes/etcd/state/machine.h"
#include "nodes/machine/scale.h"
#include "nodes/storage/engine.h"
#include "nodes/world/world.h"

namespace plumbline::etcd {

// Weighs the commands of an MVCC store in a storage engine. A deleted key takes further space,
// first in the history and then for the erasure of its records, until the tables are rewritten.
class DiskScale final : public machine::Scale {
 public:
  // REQUIRES: all outlive this.
  DiskScale(World& world, const Machine& machine, const storage::EngineOptions& options)
      : world_(world), machine_(machine), options_(options) {}

  machine::Demand demand_of(BytesView command, bool is_tight) const override;
  Result<machine::Weight> weigh(Yield& yield, BytesView command, std::uint64_t room) const override;
  std::uint64_t unwritten_bytes() const override { return machine_.engine()->unwritten_bytes(); }

 private:
  World& world_;
  const Machine& machine_;
  const storage::EngineOptions& options_;
};

}  // namespace plumbline::etcd
