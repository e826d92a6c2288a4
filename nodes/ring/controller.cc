#include "nodes/ring/controller.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "nodes/base/base64.h"

namespace plumbline::ring {
namespace {

using http1::Request;
using http1::Response;
using nlohmann::json;

constexpr std::size_t kKeyBytesMax = 4u << 10;
constexpr std::size_t kValueBytesMax = 1u << 20;
constexpr std::int64_t kNanosecondsPerSecond = 1'000'000'000;

Response answer_with(int status, const json& object) {
  return {.status = status,
          .content_type = "application/json",
          .body = object.dump(-1, ' ', false, json::error_handler_t::replace) + "\n"};
}

Response refuse(int status, const std::string& message) {
  return answer_with(status, {{"message", message}});
}

// Nothing when the operation was done.
std::optional<Response> problem_of(quorum::Outcome outcome) {
  switch (outcome) {
    case quorum::Outcome::kDone: return std::nullopt;
    case quorum::Outcome::kFailed:
      return refuse(503, "too few of the key's nodes have answered; nothing was changed");
    default:
      return refuse(504,
                    "the write was begun, but too few of the key's nodes have confirmed it: it"
                    " may have taken effect, or may yet");
  }
}

Response answer_write(const Answer& answer) {
  return problem_of(answer.outcome).value_or(Response{});
}

std::string header_of(const Request& request, std::string_view name) {
  const auto found = std::find_if(request.headers.begin(), request.headers.end(),
                                  [&](const auto& header) { return header.first == name; });
  return found == request.headers.end() ? "" : found->second;
}

std::optional<Response> problem_of_key(const Bytes& key) {
  if (key.size() <= kKeyBytesMax) return std::nullopt;
  return refuse(413, "the key has more than " + std::to_string(kKeyBytesMax) + " bytes");
}

// A field that is there and is text.
const std::string* text_in(const json& object, const char* name) {
  const auto field = object.find(name);
  return field == object.end() ? nullptr : field->get_ptr<const std::string*>();
}

}  // namespace

Controller::Controller(World& world, const Options& options, Processor& processor)
    : world_(world),
      options_(options),
      processor_(processor),
      http_(world),
      clients_(std::make_shared<Clients>(Clients::Limits{.connections = options.clients_max},
                                         options.notice)) {
  add("GET", "/kv/*", &Controller::get);
  add("POST", "/kv", &Controller::put);
  add("DELETE", "/kv/*", &Controller::remove);
  add("GET", "/status", &Controller::describe);
  http_.refuse_others_with(501);
}

void Controller::add(const char* method, const char* path, Method run) {
  http_.add(method, path, [this, run](Yield& yield, const Request& request) {
    if (!options_.api_key.empty() && header_of(request, "x-api-key") != options_.api_key) {
      return refuse(403, "the header X-Api-Key is missing or wrong");
    }
    return (this->*run)(yield, request);
  });
}

void Controller::serve(Yield& yield) {
  auto listener = world_.streams.listen(options_.listen);
  if (!listener) {
    if (options_.cannot_listen) options_.cannot_listen(listener.error());
    return world_.tasks.halt("cannot serve clients: " + listener.error().message());
  }
  if (options_.ready) options_.ready(**listener);
  for (;;) {
    auto stream = (*listener)->accept(yield);
    if (!stream) {
      return world_.tasks.halt("cannot accept a client: " + stream.error().message());
    }
    if (http1::Server::Place place = clients_->admit()) {
      http_.serve(std::move(*stream), {}, std::move(place));
    } else {
      (*stream)->reset();
    }
  }
}

Response Controller::get(Yield& yield, const Request& request) {
  const Bytes& key = request.arguments[0];
  if (auto problem = problem_of_key(key)) return *problem;
  const Answer answer = processor_.get(yield, key);
  if (auto problem = problem_of(answer.outcome)) return *problem;
  if (!answer.copy.value) return refuse(404, "the key has no value");
  json object = {{"key", key}, {"modified", answer.copy.version.time / kNanosecondsPerSecond}};
  if (request.query != "no-value=true") object["value"] = encode_base64(*answer.copy.value);
  return answer_with(200, object);
}

Response Controller::put(Yield& yield, const Request& request) {
  // What lies deeper has no meaning here, and could take much memory.
  const auto keep = [](int depth, json::parse_event_t, json&) { return depth <= 1; };
  const json object = json::parse(request.body, keep, /*allow_exceptions=*/false);
  const std::string* const key = object.is_object() ? text_in(object, "key") : nullptr;
  const std::string* const text = object.is_object() ? text_in(object, "value") : nullptr;
  std::optional<Bytes> value = text == nullptr ? std::nullopt : decode_base64(*text);
  if (key == nullptr || key->empty() || !value) {
    return refuse(400, R"(send {"key": "color", "value": "Ymx1ZQ=="}, with the value in Base64)");
  }
  if (auto problem = problem_of_key(*key)) return *problem;
  if (value->size() > kValueBytesMax) {
    return refuse(413, "the value has more than " + std::to_string(kValueBytesMax) + " bytes");
  }
  return answer_write(processor_.add_or_update(yield, *key, std::move(*value)));
}

Response Controller::remove(Yield& yield, const Request& request) {
  const Bytes& key = request.arguments[0];
  if (auto problem = problem_of_key(key)) return *problem;
  return answer_write(processor_.remove(yield, key));
}

Response Controller::describe(Yield& /*yield*/, const Request& /*request*/) {
  const quorum::Quorums quorums = quorums_of(options_);
  json members = json::array();
  for (const hash_ring::Member& member : options_.members) {
    members.push_back(
        {{"node", member.node.value}, {"name", member.name}, {"weight", member.weight}});
  }
  return answer_with(200, {{"node", world_.self.value},
                           {"copies", std::min<std::size_t>(options_.copies, members.size())},
                           {"read_quorum", quorums.read},
                           {"write_quorum", quorums.write},
                           {"members", members}});
}

}  // namespace plumbline::ring
