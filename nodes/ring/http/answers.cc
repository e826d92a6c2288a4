#include "nodes/ring/http/answers.h"

#include <utility>

#include "network/http1/effect.h"
#include "network/http1/path.h"
#include "nodes/base/json/json.h"
#include "nodes/base/secret.h"
#include "nodes/service/access/origin.h"

namespace plumbline::ring {

using nlohmann::json;

http1::Response answer_json(std::string text, int status) {
  return {.status = status, .content_type = "application/json", .body = std::move(text) + "\n"};
}

http1::Response refuse(int status, const std::string& message) {
  const json object = {{"message", message}};
  http1::Response response = answer_json(dump_json_lossy(object), status);
  if (status == 503) http1::mark_as_not_executed(response);
  return response;
}

std::string message_in(const http1::Reply& reply) {
  if (reply.status == 0) return reply.problem;
  const json object = parse_json_text(reply.body);
  const auto message = object.find("message");
  if (message != object.end() && message->is_string()) return message->get<std::string>();
  return "HTTP status " + std::to_string(reply.status);
}

std::string header_of(const http1::Request& request, BytesView name) {
  for (const auto& header : request.headers) {
    if (header.first == name) return header.second;
  }
  return {};
}

std::optional<std::string> parameter_of(const http1::Request& request, BytesView name) {
  for (const auto& parameter : http1::parse_query(request.query).value_or(http1::Headers())) {
    if (parameter.first == name) return parameter.second;
  }
  return std::nullopt;
}

std::optional<http1::Response> check_access(const http1::Request& request,
                                            const std::string& api_key) {
  if (const auto why = access::check_origin({}, request.headers)) return refuse(403, *why);
  if (has_api_key(request, api_key)) return std::nullopt;
  return refuse(403, "the header X-Api-Key is missing or wrong; for plumbctl, set PLUMBCTL_TOKEN");
}

bool has_api_key(const http1::Request& request, const std::string& api_key) {
  return api_key.empty() || are_equal_secrets(header_of(request, "x-api-key"), api_key) ||
         are_equal_secrets(header_of(request, "authorization"), "Bearer " + api_key);
}

}  // namespace plumbline::ring
