#include "nodes/etcd/gateway/json_stream.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/etcd/gateway/to_json.h"

namespace plumbline::gateway {

bool JsonStream::append(Bytes& json, BytesView part) {
  BytesView bytes = unconverted_.append(part);
  Step step = Step::kDone;
  while (step == Step::kDone && !is_done()) {
    const std::size_t before = bytes.size();
    step = append_next(json, bytes);
    position_ += before - bytes.size();
  }
  unconverted_.erase(0, unconverted_.size() - bytes.size());
  return is_done() ? unconverted_.empty() : step != Step::kFailed;
}

JsonStream::Step JsonStream::append_next(Bytes& json, BytesView& bytes) {
  if (base64_left_ != 0) {
    const std::size_t size = bytes.size() >= base64_left_ ? base64_left_ : bytes.size() / 3 * 3;
    json += encode_base64(bytes.substr(0, size));
    bytes.remove_prefix(size);
    base64_left_ -= size;
    if (base64_left_ != 0) return Step::kNeedsBytes;
    json += '"';
    return Step::kDone;
  }
  const Object& object = open_.back();
  if (position_ != object.end) return append_field(json, bytes);
  json += object.last == nullptr ? "{}" : object.last->is_repeated ? "]}" : "}";
  open_.pop_back();
  return Step::kDone;
}

JsonStream::Step JsonStream::append_field(Bytes& json, BytesView& bytes) {
  constexpr std::size_t kHeadBytesMax = 20;  // two varints
  const Object& object = open_.back();
  const std::size_t left = object.end - position_;
  BytesView rest = bytes;
  const std::optional<FieldHead> head = take_head(rest);
  if (!head)
    return bytes.size() < std::min(left, kHeadBytesMax) ? Step::kNeedsBytes : Step::kFailed;
  const std::size_t head_bytes = bytes.size() - rest.size();
  const std::size_t length = head->has_length ? head->number : 0;
  const auto field = std::ranges::find(object.type->fields, head->field, &Field::number);
  if (field == object.type->fields.end() || head_bytes > left || length > left - head_bytes)
    return Step::kFailed;
  const bool is_message = field->kind == Field::Kind::kMessage;
  const bool is_open = is_message || (field->kind == Field::Kind::kBytes && length != 0);
  if (!is_open && rest.size() < length) return Step::kNeedsBytes;
  append_name(json, *field);
  if (is_message) {
    open_.push_back({field->type, position_ + head_bytes + length});
  } else if (is_open) {
    json += '"';
    base64_left_ = length;
  } else {
    append_scalar(json, *field, {.number = head->number, .bytes = rest.substr(0, length)});
    rest.remove_prefix(length);
  }
  bytes = rest;
  return Step::kDone;
}

void JsonStream::append_name(Bytes& json, const Field& field) {
  const Field* const last = std::exchange(open_.back().last, &field);
  if (last == &field && field.is_repeated) {
    json += ',';
    return;
  }
  json += last == nullptr ? "{\"" : last->is_repeated ? "],\"" : ",\"";
  json.append(field.name).append(field.is_repeated ? "\":[" : "\":");
}

}  // namespace plumbline::gateway
