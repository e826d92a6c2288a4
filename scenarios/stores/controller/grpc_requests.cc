#include "scenarios/stores/controller/grpc_requests.h"

#include <cstdint>
#include <string_view>

#include "network/controller/kv.pb.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/percent.h"

namespace plumbline::scenarios {
namespace {

using nlohmann::json;

constexpr std::string_view kKeyRoute = "/v1/kv/";
constexpr std::string_view kKeyParameter = "key=";

int http_status_of(const http2::GrpcStatus& status) {
  switch (status.code) {
    case http2::GrpcCode::kOk: return 200;
    case http2::GrpcCode::kInvalidArgument: return 400;
    case http2::GrpcCode::kUnauthenticated: return 401;
    case http2::GrpcCode::kPermissionDenied: return 403;
    case http2::GrpcCode::kNotFound: return 404;
    case http2::GrpcCode::kUnknown: return 504;
    case http2::GrpcCode::kResourceExhausted: return 507;
    // A broken connection has this code too. Only the controller adds advice to its reason.
    case http2::GrpcCode::kUnavailable:
      return status.message.find("; ") == std::string::npos ? 0 : 503;
    default: return 0;
  }
}

template <class Message>
Message with_names(const http1::Request& request) {
  std::string names = request.path.substr(kKeyRoute.size());
  if (!request.query.empty()) names += "/" + request.query.substr(kKeyParameter.size());
  const std::size_t slash = names.find('/');
  Message message;
  message.set_namespace_(*decode_percent(names.substr(0, slash)));
  message.set_key(*decode_percent(names.substr(slash + 1)));
  return message;
}

Bytes put_message(const http1::Request& request) {
  const json body = parse_json_or_throw(request.body);
  auto message = with_names<KVPutRequest>(request);
  message.set_type(body.value("type", ""));
  const std::string text = body.value("value", "");
  message.set_value(message.type() == "bytes" ? *decode_base64(text) : text);
  message.set_ttl_ms(body.value("ttlMs", 1000 * body.value("ttl", std::int64_t{0})));
  return message.SerializeAsString();
}

json entry_to_json(const auto& names, const auto& value) {
  json entry;
  entry["namespace"] = names.namespace_();
  entry["key"] = names.key();
  entry["type"] = value.type();
  if (value.type() == "deleted") return entry;
  entry["value"] = value.type() == "bytes" ? encode_base64(value.value()) : value.value();
  return entry;
}

template <class Message>
Message parsed(const Bytes& bytes) {
  Message message;
  const bool is_valid = message.ParseFromString(bytes);
  PLUMB_ASSERT(is_valid, "the controller has sent a malformed message");
  return message;
}

}  // namespace

bool has_grpc_method(const http1::Request& request) {
  if (request.method != "GET" && request.method != "PUT") return false;
  if (!request.path.starts_with(kKeyRoute)) return false;
  if (request.query.empty()) return request.path.find('/', kKeyRoute.size()) != std::string::npos;
  return request.query.starts_with(kKeyParameter) && request.query.find('&') == std::string::npos;
}

http1::Reply ask_by_grpc(Yield& yield, World& world, const Address& server,
                         const http1::Request& request, Instant deadline) {
  using Fate = http1::Reply::Fate;
  const bool reads = request.method == "GET";
  const auto names = with_names<KVGetRequest>(request);
  http2::Client client(world, server);
  const http2::Reply got = client.call(yield, reads ? "/KVService/Get" : "/KVService/Put",
                                       reads ? names.SerializeAsString() : put_message(request),
                                       {deadline, request.headers});
  http1::Reply reply{Fate::kAnswered, http_status_of(got.status), got.status.message};
  if (reply.status == 0) reply.fate = got.unprocessed ? Fate::kNotSent : Fate::kSilent;
  if (reply.status != 200) return reply;
  std::uint64_t revision = 0;
  if (reads) {
    const auto response = parsed<KVGetResponse>(got.message);
    json entry = entry_to_json(names, response);
    entry["updatedAt"] = response.updated_at();
    reply.body = dump_json_lossy(entry);
    revision = response.revision();
  } else {
    revision = parsed<KVPutResponse>(got.message).revision();
  }
  reply.headers.emplace_back("etag", '"' + std::to_string(revision) + '"');
  return reply;
}

int watch_by_grpc(Yield& yield, World& world, const Address& server, const WatchRequest& request,
                  const http2::CallOptions& options, const TakeEvent& take) {
  KVWatchRequest message;
  message.set_namespace_(request.space);
  message.set_state(request.state);
  if (request.since) message.set_since(request.since->value);
  http2::Client client(world, server);
  http2::ClientCall call = client.begin(yield, "/KVService/Watch", options);
  call.write(yield, message.SerializeAsString());
  call.finish_writing();
  while (const std::optional<Bytes> bytes = call.read(yield)) {
    const auto got = parsed<KVEvent>(*bytes);
    json data = entry_to_json(got, got);
    data["revision"] = got.revision();
    http1::ServerEvent event{got.event(), dump_json_lossy(data)};
    if (got.has_id()) event.id = std::to_string(got.id());
    if (!take(event)) return 0;
  }
  return http_status_of(call.wait_for_status(yield));
}

}  // namespace plumbline::scenarios
