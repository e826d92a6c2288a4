#pragma once

#include <cstdint>

#include "nodes/partition/pipeline/apply.h"

namespace plumbline::model {

// The state machine of a partition with its rows, for the models `two-phase` and `partition`.
struct PartitionReplica {
  // After a split, it still has the rows of the children.
  pipeline::Effects apply(const mkv::Command& command, const PartitionReplica* source = nullptr);
  void drop_rows_outside();
  Bytes value_of(const Bytes& key) const;
  std::uint64_t hash() const;

  mkv::GroupState state;
  pipeline::Rows rows;
};

void add_append(mkv::Command& command, const Bytes& key, const Bytes& more);

}  // namespace plumbline::model
