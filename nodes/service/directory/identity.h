#pragma once

#include <cstdint>
#include <string>

#include "nodes/base/ids.h"
#include "nodes/base/result.h"

namespace plumbline::directory {

inline constexpr const char* kIdentityFile = "IDENTITY";
// Keeps space for the next identity, and has the one of the start before until then.
inline constexpr const char* kSpareIdentityFile = "IDENTITY.new";

struct Owner {
  NodeId node;
  ReplicaId replica;  // with which the directory began; zero: not known
  std::uint64_t cluster = 0;
  std::string store = "map";  // the kind of store: a word of at most 15 letters
};

// The owner of a data directory, and the number of times that it was opened.
struct Identity {
  Owner owner;
  Incarnation incarnation;
};

// One line of text and its checksum, so that a person can read it and a torn write cannot pass.
std::string encode(const Identity& identity);
// `name` is for the errors: kCorrupt; kInvalid for a later version.
Result<Identity> decode_identity(const std::string& text, const std::string& name);

}  // namespace plumbline::directory
