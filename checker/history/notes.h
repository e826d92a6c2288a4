#pragma once

#include <string_view>

#include "checker/history/operation.h"

// The notes of operations that checks understand. All others are only for the reader.
namespace plumbline::checker {

// The note of the reads with which a run ends. Each names its server, and all were called after
// the last fault and the last write.
inline constexpr std::string_view kFinalRead = "final read";

inline bool is_final_read(const Operation& op) {
  return op.outcome == Outcome::kOk && op.note() == kFinalRead;
}

// In Maelstrom's workloads: the note of an operation without an answer, and the beginning of the
// note of one that was refused.
inline constexpr std::string_view kTimeoutNote = "timeout";
inline constexpr std::string_view kErrorNote = "error";

}  // namespace plumbline::checker
