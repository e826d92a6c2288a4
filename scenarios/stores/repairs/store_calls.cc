#include "scenarios/stores/repairs/store_calls.h"

#include <utility>

#include "network/etcd/messages.pb.h"
#include "network/http2/client.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"

namespace plumbline::repairs {
namespace {

using checker::Outcome;

constexpr const char* kQuietKey = "quiet";
constexpr const char* kKeysPath = "/v1/kv/app/";

Outcome outcome_of(const client::Attempt& attempt) {
  if (attempt.result == client::Attempt::Result::kNotSent) return Outcome::kFail;
  if (attempt.result == client::Attempt::Result::kSilent) return Outcome::kUnknown;
  if (attempt.reply.result() == wire::ClientReply::OK) return Outcome::kOk;
  return attempt.reply.result() == wire::ClientReply::UNKNOWN ? Outcome::kUnknown : Outcome::kFail;
}

Outcome outcome_of(const partition::Outcome& outcome) {
  if (outcome.fate == partition::Outcome::Fate::kUnknown) return Outcome::kUnknown;
  const mkv::Status status = outcome.response.status();
  const bool is_done = outcome.fate == partition::Outcome::Fate::kAnswered &&
                       (status == mkv::SUCCESS || status == mkv::NOT_FOUND);
  return is_done ? Outcome::kOk : Outcome::kFail;
}

wire::ClientRequest frame_to_read(const std::string& key) {
  wire::ClientRequest request;
  request.mutable_get()->set_key(key);
  return request;
}

}  // namespace

StoreCalls::StoreCalls(const scenarios::ClientContext& context) : world_(context.world) {
  const std::string& system = context.scenario.system;
  if (system == "mvcc") store_ = Store::kMvcc;
  if (system == "controller") store_ = Store::kController;
  if (system != "partition") return;
  store_ = Store::kPartitions;
  partition::Client::Options options{.attempt = milliseconds(context.slot.spec.attempt_ms.low)};
  for (const client::Server& server : context.servers) options.servers.push_back(server.address);
  partitions_.emplace(world_, std::move(options));
}

client::Attempt StoreCalls::send_frame(Yield& yield, const client::Server& server,
                                       wire::ClientRequest request, Instant deadline) {
  request.set_version(1);
  request.set_group(1);
  request.set_id(++frames_);
  client::Channel& channel = channels_.try_emplace(server.node, world_, server).first->second;
  return channel.call(yield, request, deadline);
}

http1::Reply StoreCalls::send_http(Yield& yield, const client::Server& server,
                                   const http1::Request& request, Instant deadline) {
  http1::Client& http = http_.try_emplace(server.node, world_, server.address).first->second;
  return http.call(yield, request, deadline);
}

StoreCalls::Answer StoreCalls::write(Yield& yield, const client::Server& server,
                                     const std::string& key, const Bytes& value, Instant deadline) {
  if (store_ == Store::kPartitions) {
    mkv::UpsertRequest request;
    mkv::Item& item = *request.add_items();
    item.set_key(key);
    item.set_value(value);
    return {outcome_of(partitions_->upsert(yield, request, deadline))};
  }
  if (store_ == Store::kController) {
    const http1::Request put{.method = "PUT",
                             .path = kKeysPath + key,
                             .body = dump_json(nlohmann::json{{"value", value}})};
    const int status = send_http(yield, server, put, deadline).status;
    return {status / 100 == 2 ? Outcome::kOk : Outcome::kUnknown};
  }
  wire::ClientRequest request;
  wire::Command& put = *request.mutable_command();
  put.set_version(1);
  put.set_kind(wire::Command::PUT);
  put.set_key(key);
  put.set_value(value);
  return {outcome_of(send_frame(yield, server, std::move(request), deadline))};
}

StoreCalls::Answer StoreCalls::read(Yield& yield, const client::Server& server,
                                    const std::string& key, Instant deadline) {
  if (store_ == Store::kPartitions) {
    const partition::Outcome got = partitions_->get(yield, key, deadline);
    if (got.response.status() != mkv::SUCCESS) return {outcome_of(got)};
    return {outcome_of(got), got.response.value()};
  }
  if (store_ == Store::kController) {
    const http1::Reply reply = send_http(yield, server, {"GET", kKeysPath + key}, deadline);
    if (reply.status != 200) return {reply.status == 404 ? Outcome::kOk : Outcome::kFail};
    return {Outcome::kOk, parse_json_text(reply.body).value("value", "")};
  }
  const client::Attempt attempt = send_frame(yield, server, frame_to_read(key), deadline);
  if (!attempt.reply.has_value()) return {outcome_of(attempt)};
  return {outcome_of(attempt), attempt.reply.value()};
}

// A timeout of the server would come too late for a caller that sets none.
bool StoreCalls::responds(Yield& yield, const client::Server& server, Instant deadline) {
  if (store_ == Store::kController) {
    const http1::Request get{"GET", std::string(kKeysPath) + kQuietKey};
    return http1::ask(yield, world_, server.address, get, deadline).status != 0;
  }
  if (store_ == Store::kMap) {
    return send_frame(yield, server, frame_to_read(kQuietKey), deadline).result ==
           client::Attempt::Result::kReplied;
  }
  etcdserverpb::RangeRequest range;
  range.set_key(kQuietKey);
  mkv::GetRequest get;
  get.set_key(kQuietKey);
  const auto is_in_time = [this, deadline] { return world_.clock.now() < deadline; };
  http2::Client grpc(world_, server.address);
  grpc.call(yield, has_partitions() ? "/mkv.DataPlane/Get" : "/etcdserverpb.KV/Range",
            has_partitions() ? get.SerializeAsString() : range.SerializeAsString(),
            {.is_wanted = is_in_time});
  return is_in_time();
}

// The MVCC store gets every second stream through its JSON gateway.
void StoreCalls::follow(Yield& yield, const client::Server& server,
                        const std::function<void()>& has_opened) {
  if (store_ == Store::kMvcc && (server.node.value + streams_++) % 2 == 1)
    return follow_by_grpc(yield, server, has_opened);
  http1::Request request{"GET", "/v1/stream", std::string("namespace=") + kQuietKey};
  if (store_ == Store::kMvcc) {
    const nlohmann::json watch{{"create_request", {{"key", encode_base64(kQuietKey)}}}};
    request = {.method = "POST", .path = "/v3/watch", .body = dump_json(watch)};
  }
  http1::Client http(world_, server.address);
  if (http.begin(yield, request, Instant::never()).status != 200) return;
  has_opened();
  while (!http.read_decoded(yield, Instant::never()).empty()) continue;
}

void StoreCalls::follow_by_grpc(Yield& yield, const client::Server& server,
                                const std::function<void()>& has_opened) {
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key(kQuietKey);
  http2::Client grpc(world_, server.address);
  http2::ClientCall call = grpc.begin(yield, "/etcdserverpb.Watch/Watch");
  if (!call.write(yield, request.SerializeAsString()) || !call.read(yield)) return;
  has_opened();
  while (call.read(yield)) continue;
}

}  // namespace plumbline::repairs
