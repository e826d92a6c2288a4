#include "nodes/service/front/grpc_over_http1.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "network/http1/departure.h"
#include "network/http2/local_client.h"
#include "network/http2/message_reader.h"
#include "network/http2/parts.h"
#include "nodes/fiber/read_in_room.h"
#include "nodes/service/access/origin.h"

namespace plumbline::service {
namespace {

constexpr char kGrpcType[] = "application/grpc";
// All other headers are metadata.
constexpr std::array<std::string_view, 10> kHeadersOfTransport = {"connection",
                                                                  "content-length",
                                                                  "content-type",
                                                                  "expect",
                                                                  "host",
                                                                  "keep-alive",
                                                                  "proxy-connection",
                                                                  "te",
                                                                  "transfer-encoding",
                                                                  "upgrade"};

// A call that ends when its client leaves.
struct RelayedCall {
  RelayedCall(World& world, const http1::Request& request, std::shared_ptr<http2::ClientCall> begun)
      : call(std::move(begun)), departure(world.tasks, request, [this] { call->cancel(); }) {}

  bool write_answers(Yield& yield, http1::WriteBody& write) {
    while (const std::optional<Bytes> message = call->read_or_rest(yield)) {
      if (missing != 0) {
        missing -= message->size();
      } else if (const auto length = http2::length_announced_by(*message)) {
        missing = *length;
      } else if (!write(http2::message_prefix(message->size()))) {
        return false;
      }
      if (!write(*message)) return false;
    }
    if (yield.rests()) return true;
    status = call->wait_for_status(yield);
    return missing == 0;
  }

  std::shared_ptr<http2::ClientCall> call;
  http1::Departure departure;
  http2::GrpcStatus status;
  std::size_t missing = 0;  // of a message that comes in parts
};

http2::GrpcStatus check_messages(BytesView body) {
  http2::MessageReader reader(UINT32_MAX);
  reader.allow_compression();  // the server compares that with grpc-encoding
  while (!body.empty() && reader.next(body)) {
  }
  if (!reader.problem().ok() || reader.between_messages()) return reader.problem();
  return {http2::GrpcCode::kInternal, "the request has ended within a message"};
}

http1::Response relay_call(Yield& yield, World& world, http2::LocalClient& grpc,
                           const std::string& method, const http1::Request& request) {
  if (const auto why = access::check_origin({}, request.headers))
    return {.status = 403, .body = *why + "\n"};
  const std::string* const type = http2::find(request.headers, "content-type");
  if (type == nullptr || !type->starts_with(kGrpcType))
    return {.status = 415, .body = "this path is a method of gRPC; send application/grpc\n"};
  if (const http2::GrpcStatus checked = check_messages(request.body); !checked.ok())
    return {.content_type = kGrpcType, .headers = http2::to_metadata(checked)};
  http2::CallOptions options = http2::accepting_parts({});
  for (const auto& header : request.headers) {
    if (std::ranges::count(kHeadersOfTransport, std::string_view(header.first)) == 0)
      options.metadata.push_back(header);
  }
  const auto open = std::make_shared<RelayedCall>(
      world, request, grpc.begin(yield, method, options, request.certified_name));
  open->call->write_part(yield, shared(request.body));
  open->call->finish_writing();
  return {.content_type = kGrpcType,
          .headers = {{"trailer", "grpc-status, grpc-message"}},
          .chunks = [open](Yield& own,
                           http1::WriteBody write) { return open->write_answers(own, write); },
          .trailers = [open] { return http2::to_metadata(open->status); }};
}

}  // namespace

void add_grpc_routes(World& world, http1::Server& http, http2::Server& grpc) {
  const auto client = std::make_shared<http2::LocalClient>(world, grpc);
  for (const std::string& method : grpc.methods()) {
    http.add("POST", method, [&world, client, method](Yield& yield, const http1::Request& request) {
      return relay_call(yield, world, *client, method, request);
    });
  }
}

}  // namespace plumbline::service
