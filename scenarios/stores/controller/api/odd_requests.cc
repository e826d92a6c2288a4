// Requests whose answers do not depend on the keys: invalid ones, and those of pages and operators.

#include <utility>

#include "network/http2/client.h"
#include "nodes/client/channel.h"
#include "scenarios/stores/controller/api/operations.h"

namespace plumbline::scenarios::api {
namespace {

// No valid request writes this namespace.
constexpr const char* kUnwrittenSpace = "no";
constexpr const char* kUnwrittenKey = "/v1/kv/no/k";
constexpr const char* kValidPut = R"({"value":"1"})";

constexpr std::uint32_t kNoSuchReplica = 999'999;

struct Invalid {
  http1::Request request;
  int status = 400;
  bool by_grpc = false;
};

http1::Request with_body(const char* method, std::string path, Bytes body) {
  return {.method = method, .path = std::move(path), .body = std::move(body)};
}

Invalid draw_invalid_value(Caller& caller) {
  const std::string members = caller.one_of(
      {R"("1.5","type":"int")", R"("","type":"int")", R"("9223372036854775808","type":"int")",
       R"("True","type":"bool")", R"(".","type":"double")", R"("1e","type":"double")",
       R"("1e+2x","type":"double")", R"("1x","type":"double")", R"("1","type":"deleted")",
       R"("1","ttlMs":-1)", R"("1","ttlMs":1000000000001)"});
  return {with_body("PUT", kUnwrittenKey, R"({"value":)" + members + "}"), 400, caller.one_in(3)};
}

Invalid draw_invalid_body(Caller& caller) {
  switch (caller.below(5)) {
    case 0:
      return {with_body("POST", "/v1/kv/no/batch",
                        caller.one_of({"{}", R"({"items":[]})", R"({"items":[{"value":"1"}]})",
                                       R"({"items":[{"key":"k","value":"1"},1]})",
                                       R"({"items":[{"key":"k","value":"1"},{"key":"l"}]})",
                                       R"({"items":[{"key":"k\u0000","value":"1"}]})",
                                       R"({"items":[{"key":"k","value":"1","delete":true}]})"}))};
    case 1:
      return {caller.one_of(
          {with_body("POST", "/v1/increment/no/k", R"({"delta":9223372036854775808})"),
           with_body("POST", "/v1/increment/no/k", R"({"delta":"1"})"),
           with_body("POST", "/v1/restore/no/k", ""), with_body("DELETE", kUnwrittenKey, "[]")})};
    default:
      return {with_body(
          "PUT", kUnwrittenKey,
          caller.one_of({"", "{", "[]", "{\"value\":\"\xff\"}", R"({"value":1})",
                         R"({"value":"1","expect":"1"})", R"({"value":"1","ttl":0})",
                         R"({"value":"1","ttl":1,"ttlMs":1})", R"({"value":"1","ifRevision":-1})",
                         R"({"value":"!","type":"bytes"})", R"({"value":"YQ","type":"bytes"})"}))};
  }
}

Invalid draw_invalid_header(Caller& caller) {
  http1::Request request = with_body("PUT", kUnwrittenKey, kValidPut);
  const auto add = [&](const char* name, std::initializer_list<const char*> values) {
    request.headers.emplace_back(name, caller.one_of(values));
  };
  switch (caller.below(6)) {
    case 0: add("If-Match", {"x", "\"\"", "\"12"}); break;
    case 1: add("If-None-Match", {"\"1\""}); break;
    case 2:
      add("If-Match", {"*", "0"});
      add("If-None-Match", {"*"});
      break;
    case 3:
      request = with_body("POST", "/v1/kv/no/batch", R"({"items":[{"key":"k","value":"1"}]})");
      add(caller.one_of({"If-Match", "If-None-Match"}), {"*"});
      break;
    default:
      add("Plum-Session", {"1", "1-x,1,1", "0-0000000000000000,1,1", "1-0000000000000000,1,0",
                           "1-0000000000000000,1,2"});
  }
  return {request};
}

Invalid draw_invalid_target(Caller& caller) {
  if (caller.one_in(3)) return {{caller.one_of({"GET", "PUT", "POST", "DELETE"}), "/v1/kv//k"}};
  if (caller.one_in(2)) {
    return {{"GET", "/v1/kv/no",
             caller.one_of({"limit=0", "limit=x", "limit=1&limit=1", "details=2", "other=%0a%ff",
                            "prefix=%f", "waitMs=1", "since=0&waitMs=300001", "key="})}};
  }
  return caller.one_of<Invalid>({{{"GET", "/v1/kv//k"}, 400, true},
                                 {{"GET", "/v1/kv/no/k%00"}, 400, true},
                                 {{"GET", "/v1/kv/no%00/k"}},
                                 {{"GET", "/v1/kv/no/%ff"}},
                                 {{"GET", "/v1/stream", "namespace="}},
                                 {{"GET", "/v1/history/no/k", "before=0"}},
                                 {{"GET", "/v1/other"}, 404},
                                 {{"PUT", "/v1/stats"}, 405}});
}

Invalid draw_invalid_token(Caller& caller) {
  const std::string& admin = caller.audit.options().admin_token;
  std::string secret = "a-secret-that-is-never-stored";
  std::string right = R"({"prefix":""})";
  if (caller.one_in(2)) {
    secret = caller.one_of<std::string>(
        {admin, std::string(15, 's'), std::string(257, 's'), "a secret that has spaces"});
  } else {
    right = caller.one_of({"", "{}", R"({"namespace":""})", R"({"namespace":"a","prefix":"a"})"});
  }
  const Bytes body = R"({"secret":")" + secret + R"(","rights":[)" + right + "]}";
  const int status = secret == admin ? 409 : 400;
  return {with_body("PUT", "/v1/tokens/no", body), admin.empty() ? 403 : status};
}

// The long ones are rare, because they take many events.
Invalid draw_too_large(Caller& caller) {
  const std::string name(namespaces::kNameBytesMax, 'n');
  Bytes items = R"({"key":"k","value":""})";
  switch (caller.below(16)) {
    case 0:
      return {with_body("PUT", kUnwrittenKey,
                        R"({"value":")" + Bytes(namespaces::kValueBytesMax + 1, 'v') + "\"}"),
              413};
    case 1: return {with_body("PUT", kUnwrittenKey, R"(["\"")" + Bytes(400'000, ',')), 413};
    case 2:
      for (std::size_t i = 0; i < namespaces::kRepeatedNameBytesMax / name.size(); ++i)
        items += R"(,{"key":"k","value":""})";
      return {with_body("POST", "/v1/kv/" + name + "/batch", R"({"items":[)" + items + "]}"), 413};
    default: return {with_body("PUT", kUnwrittenKey + name, kValidPut), 413};
  }
}

void read_description(Caller& caller) {
  Exchange exchange{{"", Needs::kNothing}, {"GET", "/openapi.json"}};
  if (!caller.send_allowed(exchange)) return;
  const json body = exchange.body();
  const json& put = body.at("paths").at("/v1/kv/{namespace}/{key}").at("put");
  json names;
  for (const json& parameter : put.at("parameters")) names.push_back(parameter.at("name"));
  caller.expect_equal(exchange, names,
                      {"namespace", "key", "If-Match", "If-None-Match", "Plum-Session"});
  const Bytes& text = exchange.reply.body;
  const std::string link = "#/components/schemas/";
  for (std::size_t at = text.find(link); at != text.npos; at = text.find(link, at)) {
    at += link.size();
    const std::string name = text.substr(at, text.find('"', at) - at);
    if (!body.at("components").at("schemas").contains(name))
      caller.object(kAnswers, exchange, "lacks the schema " + name);
  }
}

void expect_no_effect(Caller& caller, const Exchange& exchange) {
  if (!caller.model.list(kUnwrittenSpace, caller.model.now().revision).empty())
    caller.object(kAnswers, exchange, "or an earlier refused request has written a key");
}

}  // namespace

void send_invalid_request(Caller& caller) {
  const Invalid invalid =
      caller.one_of({draw_invalid_value, draw_invalid_body, draw_invalid_body, draw_invalid_header,
                     draw_invalid_target, draw_invalid_token, draw_too_large})(caller);
  Exchange exchange{{caller.audit.options().admin_token}, invalid.request, invalid.by_grpc};
  if (!caller.send(exchange)) return;
  caller.expect_equal(exchange, exchange.reply.status, invalid.status);
  const Bytes& reason = exchange.reply.body;
  if (reason.empty() || reason.find('\n') < reason.size() - 1)
    caller.object(kAnswers, exchange, "does not give its reason in one line");
  expect_no_effect(caller, exchange);
}

// No stored token is enough for the requests of members and of plumbctl.
void send_as_operator(Caller& caller) {
  World& world = caller.context.world;
  const std::string secret = Caller::secret(caller.below(Caller::kSecrets));
  Exchange exchange{{secret}, {"POST", "/plumbline.Member/Execute"}};
  caller.prepare(exchange);
  http2::Client member(world, caller.server.address);
  const http2::Reply forwarded = member.call(caller.yield, exchange.request.path, "",
                                             {caller.deadline(), exchange.request.headers});
  const http2::GrpcCode code = forwarded.status.code;
  if (code == http2::GrpcCode::kOk || code == http2::GrpcCode::kNotFound)
    caller.object(kRights, exchange, "takes a client for a member");

  wire::ClientRequest request;
  request.set_version(1);
  request.set_id(1);
  request.set_group(1);
  request.set_token(secret);
  request.mutable_transfer()->set_to(kNoSuchReplica);
  const wire::ClientReply reply =
      client::Channel(world, caller.server).call(caller.yield, request, caller.deadline()).reply;
  if (reply.result() == wire::ClientReply::INVALID && reply.detail().find("token") == Bytes::npos)
    caller.context.recorder.object(kRights, "a client's token may ask for another leader");
}

void send_as_page(Caller& caller) {
  if (caller.one_in(4)) return read_description(caller);
  const bool is_allowed = caller.one_in(2);
  const Address& address = caller.server.address;
  const std::string own = "http://" + address.host + ":" + std::to_string(address.port);
  const std::string origin =
      is_allowed ? caller.one_of({kListedOrigin, "http://localhost:3000", "http://127.0.0.1"})
                 : caller.one_of({"https://listed.example.test", "http://listed.example", "null",
                                  "http://localhost.test", own.c_str()});
  Exchange exchange{{caller.audit.options().admin_token},
                    with_body("PUT", kUnwrittenKey, kValidPut)};
  if (is_allowed) exchange.request = {caller.one_of({"OPTIONS", "DELETE"}), kUnwrittenKey};
  exchange.request.headers.emplace_back("Origin", origin);
  if (!caller.send(exchange)) return;
  caller.expect_equal(exchange,
                      {exchange.reply.status, exchange.reply.header("access-control-allow-origin")},
                      {is_allowed ? 204 : 403, is_allowed ? origin : ""});
  expect_no_effect(caller, exchange);
}

}  // namespace plumbline::scenarios::api
