#include "scenarios/stores/procedures/values.h"

#include <string_view>

#include "nodes/base/base64.h"
#include "nodes/base/hash.h"
#include "nodes/client/channel.h"
#include "nodes/partition/client/client.h"
#include "nodes/partition/client/connections.h"

namespace plumbline::procedures {
namespace {

bool is_acknowledged(const Call& call, const http1::Request& request) {
  const int status = http1::ask(call.yield, call.world, call.server, request, call.deadline).status;
  return status / 100 == 2 || (status == 404 && request.method == "DELETE");
}

bool change_by_frames(const Call& call, const KeyChange& change) {
  wire::ClientRequest request;
  request.set_version(1);
  request.set_group(1);
  request.set_id(1);
  wire::Command& command = *request.mutable_command();
  command.set_version(1);
  command.set_kind(change.value ? wire::Command::PUT : wire::Command::DELETE);
  command.set_key(change.key);
  command.set_value(change.value.value_or(""));
  client::Channel channel(call.world, {NodeId(), call.server});
  return channel.call(call.yield, request, call.deadline).reply.result() == wire::ClientReply::OK;
}

bool change_in_partitions(const Call& call, const KeyChange& change) {
  mkv::TxnRequest request;
  mkv::Operation& operation = *request.add_operations();
  operation.set_kind(change.value ? mkv::Operation::PUT : mkv::Operation::REMOVE);
  operation.set_key(change.key);
  operation.set_value(change.value.value_or(""));
  operation.set_ttl_seconds(change.ttl_seconds);
  const http2::Reply reply = partition::Connections(call.world)
                                 .call(call.yield, call.server, "/mkv.DataPlane/Txn",
                                       request.SerializeAsString(), {.deadline = call.deadline});
  mkv::Response response;
  return reply.status.ok() && response.ParseFromString(reply.message) &&
         (response.status() == mkv::SUCCESS || response.status() == mkv::NOT_FOUND);
}

}  // namespace

http1::Reply send_json(const Call& call, const char* path, const nlohmann::json& body) {
  return http1::ask(call.yield, call.world, call.server,
                    {.method = "POST", .path = path, .body = dump_json(body)}, call.deadline);
}

bool change_key(const StoreKind& kind, const Call& call, const KeyChange& change) {
  const auto& [key, value, ttl_seconds] = change;
  if (kind.has_partitions()) return change_in_partitions(call, change);
  if (kind.is_ring()) {
    if (!value) return is_acknowledged(call, {"DELETE", "/kv/" + key});
    const nlohmann::json pair{{"key", key}, {"value", encode_base64(*value)}};
    return send_json(call, "/kv", pair).status / 100 == 2;
  }
  if (std::string_view(kind.name) != "controller") return change_by_frames(call, change);
  if (!value) return is_acknowledged(call, {"DELETE", "/v1/kv/app/" + key});
  nlohmann::json body{{"value", *value}};
  if (ttl_seconds != 0) body["ttl"] = ttl_seconds;
  return is_acknowledged(call,
                         {.method = "PUT", .path = "/v1/kv/app/" + key, .body = dump_json(body)});
}

bool is_ready(const Call& call) { return is_acknowledged(call, {"GET", "/readyz"}); }

bool has_disk_space(const Call& call) {
  return is_acknowledged(call, {"GET", "/readyz", "include=disk_space"});
}

std::string make_noise(std::uint64_t seed, std::int64_t bytes) {
  Bytes noise;
  for (std::int64_t i = 0; i < bytes * 3 / 4; ++i)
    noise.push_back(static_cast<char>(combine(seed, i)));
  return encode_base64(noise);
}

}  // namespace plumbline::procedures
