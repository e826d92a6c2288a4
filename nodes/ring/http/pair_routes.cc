#include <algorithm>
#include <optional>
#include <utility>

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/plain_json.h"
#include "nodes/base/quote_json.h"
#include "nodes/base/why.h"
#include "nodes/fiber/write_window.h"
#include "nodes/ring/http/answers.h"
#include "nodes/ring/http/routes.h"

namespace plumbline::ring::routes {
namespace {

using nlohmann::json;

// Nothing when the operation was done.
std::optional<Response> refusal_of(const Answer& answer) {
  if (answer.is_shed) return refuse(503, shed_write());
  if (answer.is_overloaded) {
    return refuse(
        503,
        because(why::kQueueFull,
                "this node has too many open requests; nothing was changed. Ask another node, or "
                "repeat the request later"));
  }
  switch (answer.outcome) {
    case quorum::Outcome::kDone: return std::nullopt;
    case quorum::Outcome::kFailed:
      return refuse(503, because(why::kNodesMissing,
                                 "too few of the key's nodes have answered; nothing was changed"));
    default:
      return refuse(
          504, because(why::kNodesMissing,
                       "the write was begun, but too few of the key's nodes have confirmed it: it"
                       " may have taken effect, or may yet"));
  }
}

// Nodes pass no request on, but a proxy or an application may (R-ring-29).
bool has_visited(const Request& request, const Node& node) {
  std::string visited = header_of(request, "x-processed-on");
  std::erase(visited, ' ');
  return !visited.empty() &&
         ("," + visited + ",").find("," + node.options().self.name + ",") != std::string::npos;
}

std::optional<Response> check_request(const Request& request, const Node& node, const Bytes& key) {
  if (has_visited(request, node)) {
    return refuse(508, because(why::kCycle, "the request has returned to ") +
                           node.options().self.name + "; nothing was changed");
  }
  if (key.empty()) return refuse(400, "the key is empty; write it after /kv/");
  if (key.size() <= kKeyBytesMax) return std::nullopt;
  return refuse(413, "the key has more than " + std::to_string(kKeyBytesMax) + " bytes");
}

// A field that is there and is text.
const std::string* text_in(const json& object, const char* name) {
  const auto field = object.find(name);
  return field == object.end() ? nullptr : field->get_ptr<const std::string*>();
}

Response answer_with(const Request& request, const quorum::Copy& copy) {
  if (!copy.value) return refuse(404, because(why::kByModel, "the key has no value"));
  std::string text = R"({"key":)" + quote_json(request.arguments[0]) + R"(,"modified":)" +
                     std::to_string(copy.version.time / seconds(1).ns);
  if (parameter_of(request, "no-value") != "true") {
    text += R"(,"value":")" + encode_base64(*copy.value) + '"';
  }
  return answer_json(std::move(text) + "}");
}

}  // namespace

Response get_pair(Yield& yield, Node& node, const Request& request) {
  const Bytes& key = request.arguments[0];
  if (auto refusal = check_request(request, node, key)) return *refusal;
  const Answer answer = node.processor().get(yield, key);
  if (auto refusal = refusal_of(answer)) return *refusal;
  return answer_with(request, answer.copy);
}

Response put_pair(Yield& yield, Node& node, const Request& request) {
  // What lies deeper has no meaning here, and could take much memory.
  const auto keep = [](int depth, json::parse_event_t, json&) { return depth <= 1; };
  std::optional<json> plain = parse_plain_object<json>(request.body);
  const json object = plain ? std::move(*plain) : parse_json_text(request.body, keep);
  const std::string* const key = text_in(object, "key");
  const std::string* const text = text_in(object, "value");
  std::optional<Bytes> value = text == nullptr ? std::nullopt : decode_base64(*text);
  if (key == nullptr || key->empty() || !value) {
    return refuse(400, R"(send {"key": "color", "value": "Ymx1ZQ=="}, with the value in Base64)");
  }
  if (auto refusal = check_request(request, node, *key)) return *refusal;
  if (value->size() > kValueBytesMax) {
    return refuse(413, "the value has more than " + std::to_string(kValueBytesMax) + " bytes");
  }
  const Answer answer = node.processor().add_or_update(yield, *key, std::move(*value));
  if (answer.lacks_space && answer.outcome == quorum::Outcome::kFailed) {
    return refuse(507, because(why::kDiskFull,
                               "the disks of the key's nodes are full; nothing was changed. Delete "
                               "keys, or free space"));
  }
  return refusal_of(answer).value_or(Response());
}

Response remove_pair(Yield& yield, Node& node, const Request& request) {
  const Bytes& key = request.arguments[0];
  if (auto refusal = check_request(request, node, key)) return *refusal;
  return refusal_of(node.processor().remove(yield, key)).value_or(Response());
}

Response get_copy(Yield& yield, Node& node, const Request& request) {
  const Bytes& key = request.arguments[0];
  if (const auto removed = node.local().check_tombstone(yield, key)) {
    return refuse(404, because(why::kByModel, "the key was deleted at ") +
                           std::to_string(removed->time / seconds(1).ns));
  }
  return answer_with(request, node.local().get(yield, key));
}

}  // namespace plumbline::ring::routes
