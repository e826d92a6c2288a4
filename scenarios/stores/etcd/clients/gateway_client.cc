#include "scenarios/stores/etcd/clients/gateway_client.h"

#include <algorithm>
#include <array>
#include <utility>

#include "nodes/base/assert.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/quote_json.h"
#include "nodes/etcd/gateway/from_json.h"
#include "nodes/etcd/gateway/routes.h"
#include "nodes/etcd/gateway/to_json.h"
#include "nodes/etcd/gateway/wire.h"

namespace plumbline::scenarios {
namespace {

enum JsonStyle : std::uint8_t {
  kCamelCase = 2,
  kBareNumbers = 4,
  kUnknownFields = 8,
  kBetaPath = 16,
  kOtherPath = 32,
  kThroughProxy = 64,
};

constexpr http1::SizeLimits kGatewayAnswers{.body_bytes = 64 << 20};

std::optional<Bytes> spell_message(const gateway::Type& type, BytesView message,
                                   std::uint64_t style);

Bytes spell_number(const gateway::Field& field, std::uint64_t number, std::uint64_t style) {
  using Kind = gateway::Field::Kind;
  if (field.kind == Kind::kBool) return number != 0 ? "true" : "false";
  Bytes digits = field.kind == Kind::kUint64 ? std::to_string(number)
                                             : std::to_string(static_cast<std::int64_t>(number));
  if ((style & kBareNumbers) != 0) return digits;
  if (field.kind != Kind::kEnum) return quote_json(digits);
  for (const auto& [name, value] : field.type->values) {
    if (value == number) return quote_json(name);
  }
  return digits;
}

std::optional<Bytes> spell_value(const gateway::Field& field, const gateway::Piece& piece,
                                 std::uint64_t style) {
  using Kind = gateway::Field::Kind;
  if (field.kind == Kind::kMessage) return spell_message(*field.type, piece.bytes, style);
  if (field.kind == Kind::kBytes) return '"' + encode_base64(piece.bytes) + '"';
  if (field.kind == Kind::kString) return quote_json(piece.bytes);
  if (piece.bytes.empty()) return spell_number(field, piece.number, style);
  // Only the filters of a watch are packed, and each has one byte.
  Bytes list;
  for (const char one : piece.bytes)
    list += (list.empty() ? "" : ",") + spell_number(field, static_cast<unsigned char>(one), style);
  return list;
}

std::optional<Bytes> spell_message(const gateway::Type& type, BytesView message,
                                   std::uint64_t style) {
  const auto pieces = gateway::split_message(message);
  if (!pieces) return std::nullopt;
  Bytes json;
  if ((style & kUnknownFields) != 0) json = R"( "later": [{"key": "\"}"}, [true, -1.5], null])";
  for (const gateway::Field& field : type.fields) {
    Bytes values;
    for (const gateway::Piece& piece : *pieces) {
      if (piece.field != field.number) continue;
      const std::optional<Bytes> value = spell_value(field, piece, style);
      if (!value || (!values.empty() && !field.is_repeated)) return std::nullopt;
      values += (values.empty() ? "" : ",") + *value;
    }
    if (values.empty()) continue;
    json += json.empty() ? "" : ",";
    json += quote_json((style & kCamelCase) != 0 ? field.camel_name : field.name) + ":";
    json += field.is_repeated ? "[" + values + "]" : values;
  }
  return "{" + json + "}";
}

using NamedRoute = gateway::Routes::value_type;

const NamedRoute* find_route(const std::string& method, std::uint64_t style) {
  const NamedRoute* found = nullptr;
  for (const NamedRoute& route : gateway::routes()) {
    if (route.second.method == method && (found == nullptr || (style & kOtherPath) != 0))
      found = &route;
  }
  return found;
}

http1::Request post_to(const NamedRoute& route, const http2::CallOptions& options, Instant now,
                       std::uint64_t style) {
  http1::Request request{.method = "POST",
                         .path = ((style & kBetaPath) != 0 ? "/v3beta/" : "/v3/") + route.first};
  for (const auto& [name, value] : options.metadata)
    request.headers.emplace_back(name == "token" ? "authorization" : "grpc-metadata-" + name,
                                 value);
  if (options.deadline != Instant::never() && options.deadline > now)
    request.headers.emplace_back("grpc-timeout", http2::encode_timeout(options.deadline - now));
  if ((style & kThroughProxy) != 0) request.headers.emplace_back("via", "1.1 proxy");
  return request;
}

Bytes read_message(const gateway::Route& route, BytesView json) {
  Result<std::vector<Bytes>> messages = gateway::messages_from_json(*route.response, json);
  PLUMB_ASSERT(messages && messages->size() == 1,
               "the gateway has answered " + route.method + " with " + Bytes(json));
  return std::move(messages->front());
}

// The HTTP server has errors of its own, which promise nothing.
http2::GrpcStatus read_error(int http_status, BytesView body) {
  constexpr std::array kByCode{200, 408, 500, 400, 504, 404, 409, 403, 429,
                               412, 409, 400, 501, 500, 503, 500, 401};
  const nlohmann::json json = parse_json_text(body);
  if (!json.contains("error")) {
    PLUMB_ASSERT(http_status != 200 && http_status != 404, "the gateway has sent " + Bytes(body));
    return {http2::GrpcCode::kUnavailable, "HTTP status " + std::to_string(http_status)};
  }
  const bool is_line = json["error"].is_object();
  const nlohmann::json& error = is_line ? json["error"] : json;
  const auto code = error.value<std::size_t>(is_line ? "grpc_code" : "code", 0);
  std::string text = error.value("message", "");
  PLUMB_ASSERT(code != 0 && kByCode.at(code) == error.value("http_code", http_status),
               "HTTP status " + std::to_string(http_status) + " does not fit " + Bytes(body));
  PLUMB_ASSERT(!text.starts_with("the field") && text.find("JSON") == std::string::npos,
               "the gateway has refused valid JSON: " + text);
  return {static_cast<http2::GrpcCode>(code), std::move(text)};
}

http2::Reply read_line(const gateway::Route& route, int http_status, BytesView line) {
  constexpr BytesView kResult = R"({"result":)";
  while (line.starts_with(' ')) line.remove_prefix(1);
  if (!line.starts_with(kResult)) return {.status = read_error(http_status, line)};
  line.remove_prefix(kResult.size());
  return {.message = read_message(route, line.substr(0, line.rfind('}')))};
}

class GrpcStream final : public StoreStream {
 public:
  GrpcStream(Yield& yield, World& world, const Address& server, const std::string& method,
             const http2::CallOptions& options)
      : client_(world, server, with_pings()), call_(client_.begin(yield, method, options)) {}

  void write(Yield& yield, const std::string& message) override { call_.write(yield, message); }
  std::optional<std::string> read(Yield& yield) override { return call_.read(yield); }
  void cancel() override { call_.cancel(); }
  http2::GrpcStatus wait_for_status(Yield& yield) override { return call_.wait_for_status(yield); }

 private:
  // Finds out soon that a server has lost its power.
  static http2::ClientOptions with_pings() {
    http2::ClientOptions options;
    options.limits.silence = options.limits.ping_wait = seconds(1);
    return options;
  }

  http2::Client client_;
  http2::ClientCall call_;
};

class JsonStream final : public StoreStream {
 public:
  JsonStream(World& world, const Address& server, const NamedRoute& route,
             const http2::CallOptions& options, std::uint64_t style)
      : clock_(world.clock),
        client_(world, server),
        route_(route.second),
        request_(post_to(route, options, clock_.now(), style)),
        style_(style) {}

  void write(Yield& /*yield*/, const std::string& message) override {
    if (is_sent_) return cancel();
    request_.body += spell_message(*route_.request, message, style_).value() + "\n";
  }

  std::optional<std::string> read(Yield& yield) override {
    const Instant limit = clock_.now() + kSilenceMax;
    if (!std::exchange(is_sent_, true)) http_status_ = client_.begin(yield, request_, limit).status;
    while (!is_over_ && received_.find('\n') == Bytes::npos) {
      const Instant until = clock_.now() + kLookForCancelEvery;
      const Bytes more = client_.read_decoded(yield, until);
      if (more.empty() && (clock_.now() < until || until > limit)) cancel();
      received_ += more;
    }
    if (is_over_) return std::nullopt;
    const std::size_t end = received_.find('\n');
    http2::Reply reply = read_line(route_, http_status_, BytesView(received_).substr(0, end));
    received_.erase(0, end + 1);
    if (reply.status.ok()) return std::move(reply.message);
    status_ = std::move(reply.status);
    return std::nullopt;
  }

  void cancel() override { is_over_ = true; }
  http2::GrpcStatus wait_for_status(Yield& /*yield*/) override { return status_; }

 private:
  static constexpr Duration kSilenceMax = seconds(2);
  static constexpr Duration kLookForCancelEvery = milliseconds(200);

  Clock& clock_;
  http1::Client client_;
  const gateway::Route& route_;
  http1::Request request_;
  std::uint64_t style_;
  bool is_sent_ = false;
  bool is_over_ = false;
  int http_status_ = 0;
  Bytes received_;
  http2::GrpcStatus status_{http2::GrpcCode::kUnavailable, "the stream has ended"};
};

}  // namespace

GatewayClient::GatewayClient(World& world, Address server)
    : world_(world), server_(std::move(server)) {}

std::optional<http2::Reply> GatewayClient::call(Yield& yield, const std::string& method,
                                                BytesView request,
                                                const http2::CallOptions& options,
                                                std::uint64_t style) {
  using Shape = gateway::Route::Shape;
  const NamedRoute* const named = find_route(method, style);
  if (named == nullptr || named->second.shape == Shape::kResponses || named->first == "watch")
    return std::nullopt;
  const gateway::Route& route = named->second;
  std::optional<Bytes> json = spell_message(*route.request, request, style);
  if (!json) return std::nullopt;
  http1::Request post = post_to(*named, options, world_.clock.now(), style);
  post.body = std::move(*json);

  if (idle_.empty())
    idle_.push_back(std::make_unique<http1::Client>(world_, server_, kGatewayAnswers));
  std::unique_ptr<http1::Client> client = std::move(idle_.back());
  idle_.pop_back();
  const http1::Reply reply = client->call(yield, post, options.deadline);
  idle_.push_back(std::move(client));

  const BytesView body = reply.body;
  if (reply.status == 0 || body.empty()) {
    return http2::Reply{.status = {http2::GrpcCode::kUnavailable, reply.problem},
                        .unprocessed = reply.fate == http1::Reply::Fate::kNotSent};
  }
  if (route.shape == Shape::kBothStreams)
    return read_line(route, reply.status, body.substr(0, body.find('\n')));
  if (reply.status != 200) return http2::Reply{.status = read_error(reply.status, body)};
  return http2::Reply{.message = read_message(route, body)};
}

std::unique_ptr<StoreStream> open_stream(Yield& yield, World& world, const Address& server,
                                         const std::string& method,
                                         const http2::CallOptions& options, std::uint64_t style) {
  if (style == 0) return std::make_unique<GrpcStream>(yield, world, server, method, options);
  const NamedRoute* const route = find_route(method, style);
  PLUMB_ASSERT(route != nullptr, "the gateway has no path for " + method);
  return std::make_unique<JsonStream>(world, server, *route, options, style);
}

}  // namespace plumbline::scenarios
