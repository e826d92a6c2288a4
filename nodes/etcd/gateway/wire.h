#pragma once

#include <bit>
#include <cstddef>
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

// What precedes the bytes of a field.
struct FieldHead {
  std::uint64_t field = 0;
  bool has_length = false;
  std::uint64_t number = 0;  // the value, or the length
};

// Removes it. Nothing when the bytes begin with none.
std::optional<FieldHead> take_head(BytesView& message);
// Removes the first field. Nothing when the bytes begin with none.
std::optional<Piece> take_piece(BytesView& message);
// Nothing when the bytes are no message.
std::optional<std::vector<Piece>> split_message(BytesView message);

// Writes the fields of a Protobuf message, or only counts their bytes. Fields with the default
// value are left out.
struct FieldWriter {
  Bytes* into = nullptr;
  std::size_t size = 0;

  void varint(std::uint64_t value) {
    size += (static_cast<std::size_t>(std::bit_width(value | 1)) + 6) / 7;
    if (into == nullptr) return;
    for (; value >= 0x80; value >>= 7) into->push_back(static_cast<char>(value | 0x80));
    into->push_back(static_cast<char>(value));
  }
  void number(std::uint64_t field, std::uint64_t value) {
    if (value == 0) return;
    varint(field << 3);
    varint(value);
  }
  void length(std::uint64_t field, std::size_t bytes) {
    varint(field << 3 | 2);
    varint(bytes);
  }
  void bytes(std::uint64_t field, BytesView value) {
    if (value.empty()) return;
    length(field, value.size());
    size += value.size();
    if (into != nullptr) into->append(value);
  }
};

// These write a default value too, as a repeated field or a member of a oneof needs.
void append_number(Bytes& message, std::uint64_t field, std::uint64_t number);
void append_bytes(Bytes& message, std::uint64_t field, BytesView bytes);

}  // namespace plumbline::gateway
