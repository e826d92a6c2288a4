#include "scenarios/stores/controller/http_store.h"

#include <cstdlib>
#include <utility>

#include "network/http1/path.h"
#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"
#include "nodes/base/retry.h"
#include "scenarios/stores/controller/api/audit.h"
#include "scenarios/stores/controller/grpc_requests.h"
#include "scenarios/stores/controller/typed_number.h"

namespace plumbline::scenarios {
namespace {

using checker::Outcome;
using nlohmann::json;

constexpr Duration kAgainAfter = milliseconds(50);

Outcome outcome_of(const http1::Request& request, const http1::Reply& reply) {
  switch (reply.status) {
    case 0: return reply.fate == http1::Reply::Fate::kNotSent ? Outcome::kFail : Outcome::kUnknown;
    case 200:
    case 204: return Outcome::kOk;
    case 404: return request.method == "GET" ? Outcome::kOk : Outcome::kFail;
    case 504: return Outcome::kUnknown;
    default: return Outcome::kFail;
  }
}

json parse_body(const http1::Reply& reply) { return parse_json_text(reply.body); }

std::string text_in(const json& entry, const char* member) {
  const auto found = entry.find(member);
  return found != entry.end() && found->is_string() ? found->get<std::string>() : "";
}

cache::Value value_of(const json& entry) {
  return {text_in(entry, "value"), text_in(entry, "type")};
}

bool uses_grpc(const ClientContext& context) {
  return context.scenario.options.contains("grpc") && context.scenario.option("grpc") != 0 &&
         (context.slot.id + context.slot.next_operation) % 2 == 0;
}

// Of a request for keys, whose path is /v1/ROUTE/NAMESPACE.
void check_rights(api::Audit& audit, api::Index from, const std::string& secret,
                  const http1::Request& request, int status) {
  const std::vector<std::string> path = http1::split_path(request.path);
  if (path.size() < 3) return;
  const auto needs = request.method == "GET" ? controller::Needs::kRead : controller::Needs::kWrite;
  audit.check_refusal(from, {secret, needs, *decode_percent(path[2])}, request, status);
}

}  // namespace

http1::Request key_request(const char* method, const std::string& space, const std::string& key) {
  const std::string path = "/v1/kv/" + encode_percent(space);
  if (key == "keys" && std::string_view(method) == "GET") return {method, path, "key=keys"};
  return {method, path + "/" + encode_percent(key)};
}

http1::Request put_request(const std::string& space, const std::string& key, std::int64_t number) {
  const cache::Value value = encode_number(number);
  http1::Request request = key_request("PUT", space, key);
  request.body = dump_json(json{{"value", value.text}, {"type", value.type}});
  return request;
}

std::optional<cache::Value> value_in(const http1::Reply& reply) {
  return reply.status == 404 ? std::nullopt : std::optional(value_of(parse_body(reply)));
}

std::vector<checker::Value> number_in(const http1::Reply& reply) {
  return {decode_number(value_in(reply))};
}

std::map<std::string, checker::Value> numbers_in_list(const http1::Reply& reply) {
  std::map<std::string, checker::Value> numbers;
  for (const json& entry : parse_body(reply)) {
    numbers[text_in(entry, "key")] = decode_number(value_of(entry));
  }
  return numbers;
}

std::optional<std::int64_t> etag_of(const http1::Reply& reply) {
  const std::string& tag = reply.header("etag");
  if (tag.empty()) return std::nullopt;
  return std::strtoll(tag.c_str() + 1, nullptr, 10);
}

HttpStore::HttpStore(const ClientContext& context, std::string token)
    : context_(context),
      token_(std::move(token)),
      at_(context.slot.id + context.world.incarnation.value + context.slot.next_operation) {}

const Address& HttpStore::server() const {
  return context_.servers[at_ % context_.servers.size()].address;
}

http1::Reply HttpStore::ask(Yield& yield, const http1::Request& request) {
  World& world = context_.world;
  const WorkloadSpec& spec = context_.slot.spec;
  const Retry retry{.server = at_,
                    .may_repeat = request.method == "GET",
                    .deadline = world.clock.now() + milliseconds(spec.timeout_ms),
                    .patience = milliseconds(spec.attempt_ms.low),
                    .pause = Retry::always(kAgainAfter)};
  const auto send = uses_grpc(context_) && has_grpc_method(request) ? ask_by_grpc : http1::ask;
  http1::Reply reply;
  retry.run(yield, world, [&](Instant limit) -> Retry::Attempt {
    reply = send(yield, world, server(), request, limit);
    if (reply.status != 0 && reply.status < 500) return {Retry::kAnswered};
    return {outcome_of(request, reply) == Outcome::kFail ? Retry::kFailed : Retry::kUnknown};
  });
  return reply;
}

checker::Operation HttpStore::record(Yield& yield, checker::Function function,
                                     const std::string& key, std::vector<checker::Value> arguments,
                                     http1::Request request, const Results& results) {
  const std::size_t index =
      context_.recorder.invoked(context_.slot.id, function, key, std::move(arguments));
  if (!token_.empty()) request.headers.emplace_back("authorization", "Bearer " + token_);
  api::Audit* const audit = api::audit_of(context_);
  const api::Index from = audit == nullptr ? 0 : audit->model().last();
  const http1::Reply reply = ask(yield, request);
  if (audit != nullptr) check_rights(*audit, from, token_, request, reply.status);
  checker::Operation answer;
  answer.outcome = outcome_of(request, reply);
  if (answer.outcome == Outcome::kOk) {
    if (results) answer.results = results(reply);
    answer.revision = etag_of(reply);
    answer.set_server(server().host);
  } else {
    answer.set_note(reply.body);
  }
  context_.recorder.answered(index, answer);
  return answer;
}

}  // namespace plumbline::scenarios
