#include "nodes/etcd/gateway/to_json.h"

#include <span>
#include <string>

#include "nodes/base/base64.h"
#include "nodes/base/quote_json.h"
#include "nodes/etcd/gateway/wire.h"

namespace plumbline::gateway {
namespace {

Bytes text_of_enum(const Type& type, std::uint64_t number) {
  for (const auto& [name, value] : type.values) {
    if (value == number) return quote(name);
  }
  return std::to_string(static_cast<std::int32_t>(number));
}

bool append_value(Bytes& json, const Field& field, const Piece& piece) {
  const auto append_quoted = [&](const Bytes& text) { json.append("\"").append(text) += '"'; };
  switch (field.kind) {
    case Field::Kind::kMessage: return append_json(json, *field.type, piece.bytes);
    case Field::Kind::kBytes: append_quoted(encode_base64(piece.bytes)); break;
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

// The server joins responses from parts. So a field may occur several times: messages are merged,
// and of other values the last one counts.
bool append_field(Bytes& json, const Field& field, std::span<const Piece> pieces) {
  if (field.is_repeated) {
    for (const Piece& piece : pieces) {
      json += &piece == &pieces.front() ? '[' : ',';
      if (!append_value(json, field, piece)) return false;
    }
    json += ']';
    return true;
  }
  if (field.kind != Field::Kind::kMessage || pieces.size() == 1) {
    return append_value(json, field, pieces.back());
  }
  Bytes merged;
  for (const Piece& piece : pieces) merged.append(piece.bytes);
  return append_json(json, *field.type, merged);
}

bool is_left_out(const Field& field, const Piece& last) {
  return !field.is_repeated && !field.is_in_oneof && field.kind != Field::Kind::kMessage &&
         last.number == 0 && last.bytes.empty();
}

}  // namespace

bool append_json(Bytes& json, const Type& type, BytesView message) {
  const std::optional<std::vector<Piece>> pieces = split_message(message);
  if (!pieces) return false;
  json += '{';
  std::vector<Piece> own;
  for (const Field& field : type.fields) {
    own.clear();
    for (const Piece& piece : *pieces) {
      if (piece.field == field.number) own.push_back(piece);
    }
    if (own.empty() || is_left_out(field, own.back())) continue;
    json.append(json.back() == '{' ? "\"" : ",\"").append(field.name).append("\":");
    if (!append_field(json, field, own)) return false;
  }
  json += '}';
  return true;
}

Bytes quote(BytesView text) { return quote_json(text); }

}  // namespace plumbline::gateway
