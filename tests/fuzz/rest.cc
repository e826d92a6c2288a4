// Whatever the body of a request is, the server stores only what the client would read again.

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>

#include "nodes/base/base64.h"
#include "nodes/etcd/dkv/dkv_json.h"
#include "nodes/etcd/gateway/from_json.h"
#include "nodes/etcd/gateway/json_stream.h"
#include "nodes/etcd/gateway/to_json.h"

namespace {

void convert_as_gateway(const char* message, plumbline::BytesView body) {
  using namespace plumbline;
  const gateway::Type& type = gateway::type_named(message);
  gateway::JsonStream stream(type, body.size());
  Bytes streamed;
  const std::size_t half = body.size() / 2;
  if (stream.append(streamed, body.substr(0, half))) stream.append(streamed, body.substr(half));
  const auto requests = gateway::messages_from_json(type, body);
  if (!requests) return;
  for (const Bytes& request : *requests) {
    Bytes json;
    if (gateway::append_json(json, type, request) && gateway::messages_from_json(type, json))
      continue;
    std::fprintf(stderr, "this is not read again: %s\n", json.c_str());
    std::abort();
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace plumbline;
  for (const char* const message : {"etcdserverpb.TxnRequest", "etcdserverpb.WatchRequest"}) {
    convert_as_gateway(message, {reinterpret_cast<const char*>(data), size});
  }
  const auto put = etcd::put_from_json({reinterpret_cast<const char*>(data), size});
  if (!put) return 0;
  dkv::v0::GetReply reply;
  reply.set_key(put->key());
  reply.set_value(put->value());
  const Bytes json = etcd::to_json(reply);
  const auto again = etcd::put_from_json(json);
  if (!again || again->key() != put->key() || again->value() != put->value()) {
    std::fprintf(stderr, "this is not read again: %s\n", json.c_str());
    std::abort();
  }
  return 0;
}
