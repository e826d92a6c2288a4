#include "nodes/etcd/gateway/gateway.h"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "network/http1/departure.h"
#include "network/http2/parts.h"
#include "nodes/base/marks.h"
#include "nodes/base/quote_json.h"
#include "nodes/etcd/gateway/from_json.h"
#include "nodes/etcd/gateway/heartbeat.h"
#include "nodes/etcd/gateway/json_stream.h"
#include "nodes/etcd/gateway/routes.h"
#include "nodes/etcd/gateway/to_json.h"
#include "nodes/service/access/origin.h"

namespace plumbline::gateway {
namespace {

using http2::GrpcCode;
using http2::GrpcStatus;

constexpr char kJson[] = "application/json";
constexpr BytesView kMetadataPrefix = "grpc-metadata-";
// Longer bodies and messages are converted on a worker.
constexpr std::size_t kShortBytes = 64u << 10;
constexpr std::size_t kWholeBytesMax = 256u << 10;

struct HttpStatus {
  int number;
  const char* text;
};
constexpr HttpStatus kBadRequest{400, "Bad Request"};
constexpr HttpStatus kConflict{409, "Conflict"};
constexpr HttpStatus kServerError{500, "Internal Server Error"};
// By the number of the GrpcCode.
constexpr std::array<HttpStatus, 17> kHttpStatuses = {{
    {200, "OK"},
    {408, "Request Timeout"},
    kServerError,
    kBadRequest,
    {504, "Gateway Timeout"},
    {404, "Not Found"},
    kConflict,
    {403, "Forbidden"},
    {429, "Too Many Requests"},
    {412, "Precondition Failed"},
    kConflict,
    kBadRequest,
    {501, "Not Implemented"},
    kServerError,
    {503, "Service Unavailable"},
    kServerError,
    {401, "Unauthorized"},
}};

GrpcStatus unreadable() {
  return {GrpcCode::kInternal, "the response is no message of its method"};
}

http1::Response failure(const GrpcStatus& status) {
  const auto code = static_cast<std::size_t>(status.code);
  const Bytes text = quote_json(status.message);
  return {.status = kHttpStatuses.at(code).number,
          .content_type = kJson,
          .body = R"({"error":)" + text + R"(,"message":)" + text + R"(,"code":)" +
                  std::to_string(code) + "}"};
}

Bytes failure_line(const GrpcStatus& status) {
  const auto code = static_cast<std::size_t>(status.code);
  const HttpStatus& http = kHttpStatuses.at(code);
  return R"({"error":{"grpc_code":)" + std::to_string(code) + R"(,"http_code":)" +
         std::to_string(http.number) + R"(,"message":)" + quote_json(status.message) +
         R"(,"http_status":)" + quote_json(http.text) + "}}\n";
}

http2::CallOptions options_of(const http1::Request& request, Instant now) {
  http2::CallOptions options;
  for (const auto& [name, value] : request.headers) {
    if (name == "authorization") {
      options.metadata.emplace_back("token", value);
    } else if (name.starts_with(kMetadataPrefix) && name.size() > kMetadataPrefix.size()) {
      options.metadata.emplace_back(name.substr(kMetadataPrefix.size()), value);
    } else if (name == "grpc-timeout") {
      const std::optional<Duration> time = http2::decode_timeout(value);
      if (time) options.deadline = now + std::min(*time, Instant::never() - now);
    }
  }
  return options;
}

template <class Convert>
void convert(Yield& yield, World& world, std::size_t bytes, const Convert& run) {
  if (bytes <= kShortBytes && !marks::unusual("gateway.on_worker")) return run();
  world.workers.run_for_client(yield, ClientWork::kShort, {}, run);
}

// Appends the response to `json`.
bool append_response(Yield& yield, World& world, Bytes& json, const Route& route,
                     BytesView message) {
  bool is_message = false;
  convert(yield, world, message.size(),
          [&] { is_message = append_json(json, *route.response, message); });
  return is_message;
}

// The JSON may be several times as long as its message, so it is never in memory at once.
http1::Response respond_in_pieces(World& world, const Route& route, http2::Reply reply) {
  if (reply.room) reply.room->resize(reply.message.size());
  auto send = [&world, &route, reply = std::move(reply)](Yield& yield, http1::WriteBody write) {
    bool goes_on = true;
    for (JsonWriter writer(*route.response, reply.message); goes_on && !writer.is_done();) {
      Bytes json;
      world.workers.run_for_client(yield, ClientWork::kShort, {},
                                   [&] { goes_on = writer.append(json, kShortBytes); });
      goes_on = goes_on && write(json);
    }
    return goes_on;
  };
  return {.content_type = kJson, .chunks = std::move(send)};
}

// Converts the message whose parts follow in the call. False: its JSON is incomplete.
bool write_parts(Yield& yield, World& world, const Route& route, http2::ClientCall& call,
                 std::size_t length, http1::WriteBody& write) {
  for (JsonStream stream(*route.response, length); !stream.is_done();) {
    const std::optional<Bytes> part = call.read(yield);
    if (!part) return false;
    for (std::size_t at = 0; at < part->size(); at += kShortBytes) {
      Bytes json;
      bool is_message = false;
      convert(yield, world, part->size(),
              [&] { is_message = stream.append(json, BytesView(*part).substr(at, kShortBytes)); });
      if (!is_message || (!json.empty() && !write(json))) return false;
    }
  }
  return true;
}

http1::Response respond_to_parts(World& world, const Route& route,
                                 const http2::LocalClient::Beginning& begun) {
  auto send = [&world, &route, begun](Yield& yield, http1::WriteBody write) {
    const std::size_t length = *http2::length_announced_by(begun.reply.message);
    return write_parts(yield, world, route, *begun.rest, length, write) &&
           begun.rest->wait_for_status(yield).ok();
  };
  return {.content_type = kJson, .chunks = std::move(send)};
}

http1::Response respond(Yield& yield, World& world, const Route& route, http2::Reply reply) {
  if (!reply.status.ok()) return failure(reply.status);
  if (reply.message.size() > kWholeBytesMax || marks::unusual("gateway.in_pieces"))
    return respond_in_pieces(world, route, std::move(reply));
  http1::Response response{.content_type = kJson, .room = reply.room};
  if (!append_response(yield, world, response.body, route, reply.message)) {
    return failure(unreadable());
  }
  return response;
}

// A call that ends when its client leaves.
struct OpenCall {
  OpenCall(World& world, const http1::Request& request, std::shared_ptr<http2::ClientCall> begun)
      : call(std::move(begun)),
        departure(world.tasks, request, [this] { call->cancel(); }),
        is_proxied(comes_through_proxy(request)),
        heartbeats(world) {}

  std::shared_ptr<http2::ClientCall> call;
  http1::Departure departure;
  const bool is_proxied;
  Heartbeats heartbeats;
  std::optional<Bytes> next;  // response
};

bool write_lines(Yield& yield, World& world, const Route& route, OpenCall& open,
                 http1::WriteBody& write) {
  const auto read = [&] {
    return open.is_proxied ? open.heartbeats.read_or_rest(yield, *open.call, write)
                           : open.call->read_or_rest(yield);
  };
  if (!open.next) open.next = read();
  for (; open.next; open.next = read()) {
    Bytes line = R"({"result":)";
    if (const auto length = http2::length_announced_by(*open.next)) {
      if (write(line) && write_parts(yield, world, route, *open.call, *length, write) &&
          write("}\n")) {
        continue;
      }
      return false;
    }
    if (!append_response(yield, world, line, route, *open.next)) {
      return write(failure_line(unreadable()));
    }
    open.next.reset();
    if (const Room& room = open.call->room_of_message()) room->resize(line.size());
    if (!write(line.append("}\n"))) return false;
  }
  if (yield.rests()) return true;
  const GrpcStatus status = open.call->wait_for_status(yield);
  return status.ok() || write(failure_line(status));
}

// The status of a stream is that of its first line.
http1::Response stream(Yield& yield, World& world, const Route& route,
                       const std::shared_ptr<OpenCall>& open) {
  const GrpcStatus status = open->next ? GrpcStatus() : open->call->wait_for_status(yield);
  return {.status = kHttpStatuses.at(static_cast<std::size_t>(status.code)).number,
          .content_type = kJson,
          .chunks = [&world, &route, open](Yield& own, http1::WriteBody write) {
            return write_lines(own, world, route, *open, write);
          }};
}

Result<std::vector<Bytes>> read_requests(Yield& yield, World& world, const Route& route,
                                         BytesView body) {
  Result<std::vector<Bytes>> messages = Errc::kInvalid;
  const auto read =
      route.shape == Route::Shape::kBothStreams ? messages_from_json : first_message_from_json;
  convert(yield, world, body.size(), [&] { messages = read(*route.request, body); });
  return messages;
}

http1::Response answer(Yield& yield, World& world, http2::LocalClient& grpc,
                       const http1::Request& request) {
  const auto found = routes().find(request.arguments[0]);
  if (found == routes().end()) return {.status = 404, .body = "Not Found\n"};
  const Route& route = found->second;
  // A browser sends the origin with each POST, so the host needs no check.
  if (const auto why = access::check_origin({}, request.headers))
    return failure({GrpcCode::kPermissionDenied, *why});
  Result<std::vector<Bytes>> messages = read_requests(yield, world, route, request.body);
  if (!messages) return failure({GrpcCode::kInvalidArgument, messages.error().detail});
  http2::CallOptions options = options_of(request, world.clock.now());
  if (route.shape == Route::Shape::kUnary) {
    options.is_wanted = [&yield] { return !yield.cancellation().is_cancelled(); };
    http2::LocalClient::Beginning begun = grpc.call_for_parts(
        yield, route.method, std::move(messages->front()), options, request.certified_name);
    return begun.rest ? respond_to_parts(world, route, begun)
                      : respond(yield, world, route, std::move(begun.reply));
  }
  options = http2::accepting_parts(std::move(options));
  const auto open = std::make_shared<OpenCall>(
      world, request, grpc.begin(yield, route.method, options, request.certified_name));
  for (Bytes& message : *messages) open->call->write(yield, std::move(message));
  open->call->finish_writing();
  return {.later = [&world, &route, open](Yield& own, const http1::Request&) {
    open->next = open->call->read_or_rest(own);
    if (own.rests()) return http1::Response();
    if (route.shape != Route::Shape::kWaiting) return stream(own, world, route, open);
    return respond(
        own, world, route,
        {.status = open->call->wait_for_status(own), .message = open->next.value_or("")});
  }};
}

}  // namespace

void add_routes(World& world, http1::Server& http, http2::LocalClient& grpc) {
  for (const char* const path : {"/v3/**", "/v3beta/**"}) {
    http.add("POST", path, [&world, &grpc](Yield& yield, const http1::Request& request) {
      return answer(yield, world, grpc, request);
    });
  }
}

}  // namespace plumbline::gateway
