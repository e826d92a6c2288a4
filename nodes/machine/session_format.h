#pragma once

#include <cstddef>
#include <cstdint>

// The lengths of a session's bytes; what they mean is in FORMAT.md. All integers are little-endian.
namespace plumbline::machine {

// Session: id, last used, idle entries, first unfinished (8 each), number of answers (8).
inline constexpr std::size_t kSessionHeadBytes = 40;
// In the number of answers: the owner (8) follows the head.
inline constexpr std::uint64_t kSessionHasOwner = std::uint64_t{1} << 63;
// Answer: sequence, revision, session (8 each), outcome, whether there is a value (1 each), zero
// (2), length of the value (4), then its bytes.
inline constexpr std::size_t kAnswerHeadBytes = 32;

}  // namespace plumbline::machine
