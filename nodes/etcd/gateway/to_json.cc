#include "nodes/etcd/gateway/to_json.h"

#include <string>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/base64.h"
#include "nodes/base/quote_json.h"
#include "nodes/etcd/gateway/wire.h"

namespace plumbline::gateway {
namespace {

constexpr std::size_t kJsonPieceBytes = 16 << 10;

Bytes text_of_enum(const Type& type, std::uint64_t number) {
  for (const auto& [name, value] : type.values) {
    if (value == number) return quote_json(name);
  }
  return std::to_string(static_cast<std::int32_t>(number));
}

bool is_message(BytesView bytes) {
  while (!bytes.empty()) {
    if (!take_piece(bytes)) return false;
  }
  return true;
}

// Returns the next occurrence of the field, and removes all up to its end.
std::optional<Piece> take_next(const Field& field, BytesView& message) {
  std::optional<Piece> piece = take_piece(message);
  while (piece && piece->field != field.number) piece = take_piece(message);
  return piece;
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

bool JsonWriter::append(Bytes& json, std::size_t bytes) {
  while (!is_done() && json.size() < bytes) {
    if (!unencoded_.empty()) {
      append_base64(json);
    } else if (open_.back().rest_of_list) {
      append_element(json, open_.back(), ",");
    } else if (!append_member(json, open_.back())) {
      return false;
    }
  }
  return true;
}

bool JsonWriter::append_member(Bytes& json, Object& object) {
  if (object.next_field == 0 && !is_message(object.message)) return false;
  if (object.next_field == object.type.fields.size()) {
    json += object.has_members ? "}" : "{}";
    open_.pop_back();
    return true;
  }
  const Field& field = object.type.fields[object.next_field++];
  object.merged.clear();
  const std::optional<Piece> value = find_value(field, object.message, object.merged);
  if (!value || is_left_out(field, *value)) return true;
  json += std::exchange(object.has_members, true) ? ",\"" : "{\"";
  json.append(field.name).append("\":");
  if (field.is_repeated) {
    append_element(json, object, "[");
  } else {
    begin_value(json, field, *value);
  }
  return true;
}

void JsonWriter::append_element(Bytes& json, Object& object, const char* separator) {
  const Field& field = object.type.fields[object.next_field - 1];
  BytesView rest = object.rest_of_list.value_or(object.message);
  const std::optional<Piece> element = take_next(field, rest);
  object.rest_of_list = element ? std::optional(rest) : std::nullopt;
  json += element ? separator : "]";
  if (element) begin_value(json, field, *element);
}

void JsonWriter::begin_value(Bytes& json, const Field& field, const Piece& piece) {
  if (field.kind == Field::Kind::kMessage) return open_.push_back({*field.type, piece.bytes});
  if (field.kind != Field::Kind::kBytes) return append_scalar(json, field, piece);
  unencoded_ = piece.bytes;
  append_base64(json += '"');
}

void append_scalar(Bytes& json, const Field& field, const Piece& piece) {
  const auto append_quoted = [&](const Bytes& text) { json.append("\"").append(text) += '"'; };
  switch (field.kind) {
    case Field::Kind::kMessage: PLUMB_ASSERT(false, "a message is no scalar"); break;
    case Field::Kind::kBytes: append_quoted(encode_base64(piece.bytes)); break;
    case Field::Kind::kString: json += quote_json(piece.bytes); break;
    case Field::Kind::kEnum: json += text_of_enum(*field.type, piece.number); break;
    case Field::Kind::kBool: json += piece.number != 0 ? "true" : "false"; break;
    case Field::Kind::kUint32: json += std::to_string(piece.number); break;
    case Field::Kind::kUint64: append_quoted(std::to_string(piece.number)); break;
    case Field::Kind::kInt64:
      append_quoted(std::to_string(static_cast<std::int64_t>(piece.number)));
      break;
  }
}

void JsonWriter::append_base64(Bytes& json) {
  const BytesView step = unencoded_.substr(0, kJsonPieceBytes / 4 * 3);
  unencoded_.remove_prefix(step.size());
  json += encode_base64(step);
  if (unencoded_.empty()) json += '"';
}

bool append_json(Bytes& json, const Type& type, BytesView message) {
  return JsonWriter(type, message).append(json, SIZE_MAX);
}

}  // namespace plumbline::gateway
