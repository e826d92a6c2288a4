#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "nodes/base/bytes.h"

// Protobuf's encoding, as far as etcd's messages use it: numbers as varints, and bytes.
namespace plumbline::gateway {

// One occurrence of a field in a message.
struct Piece {
  std::uint64_t field = 0;
  std::uint64_t number = 0;
  BytesView bytes;
};

// Removes the first field. Nothing when the bytes begin with none.
std::optional<Piece> take_piece(BytesView& message);
// Nothing when the bytes are no message.
std::optional<std::vector<Piece>> split_message(BytesView message);

void append_number(Bytes& message, std::uint64_t field, std::uint64_t number);
void append_bytes(Bytes& message, std::uint64_t field, BytesView bytes);

}  // namespace plumbline::gateway
