#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "nodes/base/hash.h"

namespace plumbline::sim {

// Null unless the nodes are a user's programs, whose paths and payloads may have secrets. A trace
// then has neither such text nor its hash, with which a reader could try passwords.
inline constinit thread_local std::string (*text_mask)(std::string_view) = nullptr;

inline std::uint64_t hash_payload(std::string_view bytes) {
  return text_mask == nullptr ? hash_bytes(bytes) : hash_bytes(text_mask(bytes));
}

}  // namespace plumbline::sim
