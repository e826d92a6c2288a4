#include "nodes/etcd/gateway/wire.h"

namespace plumbline::gateway {
namespace {

// A tag is the number of a field, followed by three bits for its encoding.
constexpr int kEncodingBits = 3;
constexpr std::uint64_t kVarint = 0;
constexpr std::uint64_t kWithLength = 2;

std::optional<std::uint64_t> take_varint(BytesView& bytes) {
  std::uint64_t number = 0;
  for (int shift = 0; shift < 64 && !bytes.empty(); shift += 7) {
    const std::uint64_t byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    number |= (byte & 0x7f) << shift;
    if (byte < 0x80) return number;
  }
  return std::nullopt;
}

}  // namespace

std::optional<FieldHead> take_head(BytesView& message) {
  const std::optional<std::uint64_t> tag = take_varint(message);
  const std::optional<std::uint64_t> number = take_varint(message);
  if (!tag || !number) return std::nullopt;
  const std::uint64_t encoding = *tag % (1U << kEncodingBits);
  if (encoding != kVarint && encoding != kWithLength) return std::nullopt;
  return FieldHead{*tag >> kEncodingBits, encoding == kWithLength, *number};
}

std::optional<Piece> take_piece(BytesView& message) {
  const std::optional<FieldHead> head = take_head(message);
  if (!head) return std::nullopt;
  if (!head->has_length) return Piece{.field = head->field, .number = head->number};
  if (head->number > message.size()) return std::nullopt;
  const Piece piece{.field = head->field, .bytes = message.substr(0, head->number)};
  message.remove_prefix(head->number);
  return piece;
}

std::optional<std::vector<Piece>> split_message(BytesView message) {
  std::vector<Piece> pieces;
  while (!message.empty()) {
    const std::optional<Piece> piece = take_piece(message);
    if (!piece) return std::nullopt;
    pieces.push_back(*piece);
  }
  return pieces;
}

void append_number(Bytes& message, std::uint64_t field, std::uint64_t number) {
  FieldWriter out{&message};
  out.varint(field << kEncodingBits | kVarint);
  out.varint(number);
}

void append_bytes(Bytes& message, std::uint64_t field, BytesView bytes) {
  FieldWriter{&message}.length(field, bytes.size());
  message.append(bytes);
}

}  // namespace plumbline::gateway
