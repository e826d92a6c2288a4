#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/partition/pipeline/operations.h"

namespace plumbline::pipeline {

inline constexpr std::uint32_t kCommandVersion = 2;

// What a replica must do after a command, all or nothing.
struct Effects {
  mkv::Reply reply;
  std::optional<mkv::Change> change;  // has the rows to write
  bool reshaped = false;
  std::vector<mkv::GroupState> children;
};

// Whether a group of this shape executes the operations.
bool serves(const mkv::Shape& shape, const mkv::Command& command);
bool is_blocked(const mkv::Ledger& ledger, const mkv::Command& command);
// Whether apply() needs the state of the source.
bool absorbs(const mkv::Shape& shape, const mkv::Command& command);

// The state machine of a partition. `rows` are those of keys_to_read(), if the group serves them.
// REQUIRES: a step has the shapes that its kind needs.
Effects apply(mkv::GroupState& state, const mkv::Command& command, Rows rows,
              const Functions& functions, const mkv::GroupState* source = nullptr);

}  // namespace plumbline::pipeline
