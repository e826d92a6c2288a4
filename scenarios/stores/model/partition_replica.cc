#include "scenarios/stores/model/partition_replica.h"

#include "nodes/base/hash.h"
#include "nodes/partition/placement/range.h"

namespace plumbline::model {

pipeline::Effects PartitionReplica::apply(const mkv::Command& command,
                                          const PartitionReplica* source) {
  static const pipeline::Functions kFunctions = pipeline::standard_functions();
  pipeline::Effects effects = pipeline::apply(state, command, rows, kFunctions,
                                              source == nullptr ? nullptr : &source->state);
  if (source != nullptr) rows.insert(source->rows.begin(), source->rows.end());
  if (!effects.change) return effects;
  for (const mkv::Row& row : effects.change->rows()) rows[row.key()] = row;
  return effects;
}

void PartitionReplica::drop_rows_outside() {
  std::erase_if(rows, [this](const auto& row) {
    return !placement::range_of(state.shape()).contains(row.first);
  });
}

Bytes PartitionReplica::value_of(const Bytes& key) const {
  return rows.contains(key) ? rows.at(key).value() : Bytes();
}

std::uint64_t PartitionReplica::hash() const {
  std::uint64_t hash = hash_bytes(state.SerializeAsString());
  for (const auto& [key, row] : rows) hash = hash_bytes(row.SerializeAsString(), hash);
  return hash;
}

void add_append(mkv::Command& command, const Bytes& key, const Bytes& more) {
  mkv::Operation& append = *command.add_operations();
  append.set_kind(mkv::Operation::CALL);
  append.set_function("append");
  append.set_key(key);
  append.set_value(more);
}

}  // namespace plumbline::model
