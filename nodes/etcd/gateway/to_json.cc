#include "nodes/etcd/gateway/to_json.h"

#include <string>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/quote_json.h"
#include "nodes/etcd/gateway/wire.h"

namespace plumbline::gateway {
namespace {

constexpr std::size_t kJsonPieceBytes = 16 << 10;

Bytes text_of_enum(const Type& type, std::uint64_t number) {
  for (const auto& [name, value] : type.values) {
    if (value == number) return quote(name);
  }
  return std::to_string(static_cast<std::int32_t>(number));
}

bool pass_on(Bytes& json, const TakeJson& take) {
  return !take || json.size() < kJsonPieceBytes || take(std::exchange(json, {}));
}

bool append_base64(Bytes& json, BytesView bytes, const TakeJson& take) {
  constexpr std::size_t kStep = kJsonPieceBytes / 4 * 3;
  json += '"';
  for (std::size_t at = 0; at < bytes.size(); at += kStep) {
    json += encode_base64(bytes.substr(at, kStep));
    if (!pass_on(json, take)) return false;
  }
  json += '"';
  return true;
}

bool append_value(Bytes& json, const Field& field, const Piece& piece, const TakeJson& take) {
  const auto append_quoted = [&](const Bytes& text) { json.append("\"").append(text) += '"'; };
  switch (field.kind) {
    case Field::Kind::kMessage: return append_json(json, *field.type, piece.bytes, take);
    case Field::Kind::kBytes: return append_base64(json, piece.bytes, take);
    case Field::Kind::kString: json += quote(piece.bytes); break;
    case Field::Kind::kEnum: json += text_of_enum(*field.type, piece.number); break;
    case Field::Kind::kBool: json += piece.number != 0 ? "true" : "false"; break;
    case Field::Kind::kUint32: json += std::to_string(piece.number); break;
    case Field::Kind::kUint64: append_quoted(std::to_string(piece.number)); break;
    case Field::Kind::kInt64:
      append_quoted(std::to_string(static_cast<std::int64_t>(piece.number)));
      break;
  }
  return true;
}

// Returns the next occurrence of the field, and removes all up to its end.
std::optional<Piece> take_next(const Field& field, BytesView& message) {
  std::optional<Piece> piece = take_piece(message);
  while (piece && piece->field != field.number) piece = take_piece(message);
  return piece;
}

bool append_list(Bytes& json, const Field& field, BytesView message, const TakeJson& take) {
  char separator = '[';
  while (const std::optional<Piece> piece = take_next(field, message)) {
    json += std::exchange(separator, ',');
    if (!append_value(json, field, *piece, take) || !pass_on(json, take)) return false;
  }
  json += ']';
  return true;
}

// The server joins responses from parts. So a field may occur several times: messages are merged,
// and of other values the last one counts. Of a list, this returns the first element.
std::optional<Piece> find_value(const Field& field, BytesView message, Bytes& merged) {
  std::optional<Piece> value = take_next(field, message);
  if (!value || field.is_repeated) return value;
  while (const std::optional<Piece> later = take_next(field, message)) {
    if (field.kind == Field::Kind::kMessage) {
      if (merged.empty()) merged = value->bytes;
      value->bytes = merged.append(later->bytes);
    } else {
      value = later;
    }
  }
  return value;
}

bool is_left_out(const Field& field, const Piece& last) {
  return !field.is_repeated && !field.is_in_oneof && field.kind != Field::Kind::kMessage &&
         last.number == 0 && last.bytes.empty();
}

}  // namespace

bool append_json(Bytes& json, const Type& type, BytesView message) {
  return append_json(json, type, message, nullptr);
}

bool append_json(Bytes& json, const Type& type, BytesView message, const TakeJson& take) {
  for (BytesView rest = message; !rest.empty();) {
    if (!take_piece(rest)) return false;
  }
  json += '{';
  const char* opening = "\"";
  for (const Field& field : type.fields) {
    Bytes merged;
    const std::optional<Piece> value = find_value(field, message, merged);
    if (!value || is_left_out(field, *value)) continue;
    json.append(std::exchange(opening, ",\"")).append(field.name).append("\":");
    const bool appended = field.is_repeated ? append_list(json, field, message, take)
                                            : append_value(json, field, *value, take);
    if (!appended) return false;
  }
  json += '}';
  return true;
}

Bytes quote(BytesView text) { return quote_json(text); }

}  // namespace plumbline::gateway
