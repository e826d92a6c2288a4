#include "nodes/etcd/dkv/dkv_json.h"

#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"

namespace plumbline::etcd {
namespace {

namespace v0 = dkv::v0;
using nlohmann::json;

// False when it is there and no Base64.
bool read_bytes(const json& object, const char* name, std::string& into) {
  const auto field = object.find(name);
  if (field == object.end() || field->is_null()) return true;
  if (!field->is_string()) return false;
  std::optional<Bytes> bytes = decode_base64(field->get_ref<const std::string&>());
  if (bytes) into = std::move(*bytes);
  return bytes.has_value();
}

// Messages may quote what a client has sent.
Bytes text_of(const json& value) { return dump_json_lossy(value); }

json to_value(const v0::Node& node) { return {{"id", node.id()}, {"addr", node.addr()}}; }

}  // namespace

std::optional<v0::PutRequest> put_from_json(BytesView text) {
  // What lies deeper has no meaning here, and could take much memory.
  const auto keep = [](int depth, json::parse_event_t, json&) { return depth <= 1; };
  const json object = parse_json_text(text, keep);
  v0::PutRequest request;
  if (!object.is_object() || !read_bytes(object, "key", *request.mutable_key()) ||
      !read_bytes(object, "value", *request.mutable_value())) {
    return std::nullopt;
  }
  return request;
}

Bytes to_json(const v0::PutReply& reply) { return text_of({{"message", reply.message()}}); }

Bytes to_json(const v0::GetReply& reply) {
  return text_of({{"key", encode_base64(reply.key())}, {"value", encode_base64(reply.value())}});
}

Bytes to_json(const v0::StatusReply& reply) {
  const v0::Cluster& cluster = reply.cluster();
  json followers = json::object();
  for (const v0::Follower& one : cluster.followers()) followers[one.key()] = to_value(one.value());
  json leader;
  if (cluster.has_leader()) leader = to_value(cluster.leader());
  return text_of(
      {{"nodeId", reply.node_id()}, {"cluster", {{"leader", leader}, {"followers", followers}}}});
}

Bytes to_json(const http2::GrpcStatus& status) {
  return text_of({{"code", static_cast<int>(status.code)},
                  {"message", status.message},
                  {"details", json::array()}});
}

}  // namespace plumbline::etcd
