#include "scenarios/stores/procedures/store_kind.h"

#include <algorithm>
#include <utility>

#include "network/http1/client.h"
#include "nodes/base/base64.h"
#include "nodes/base/json/json.h"
#include "nodes/base/parse_number.h"
#include "nodes/client/channel.h"
#include "nodes/controller/node.h"
#include "nodes/controller/restore.h"
#include "nodes/controller/survey/survey.h"
#include "nodes/etcd/maintenance/backup.h"
#include "nodes/etcd/node.h"
#include "nodes/etcd/survey/survey.h"
#include "nodes/map/backup.h"
#include "nodes/map/node.h"
#include "nodes/map/survey/survey.h"
#include "nodes/partition/client/connections.h"
#include "nodes/partition/node.h"
#include "nodes/partition/restore.h"
#include "nodes/partition/survey/survey.h"
#include "nodes/service/raft_front/origin_policy.h"

namespace plumbline::procedures {
namespace {

using replica::ReplicaOptions;
using MadeNode = std::unique_ptr<replica::Replica>;

constexpr std::uint16_t kControlPort = 6001;

std::optional<bool> access_by_frames(const Call& call, const std::string& key, bool writes) {
  wire::ClientRequest request;
  request.set_version(1);
  request.set_group(1);
  request.set_id(1);
  request.mutable_get()->set_key(key);
  if (writes) {
    wire::Command& put = *request.mutable_command();
    put.set_version(1);
    put.set_kind(wire::Command::PUT);
    put.set_key(key);
    put.set_value(key);
  }
  const wire::ClientReply reply = client::Channel(call.world, {NodeId(), call.server})
                                      .call(call.yield, request, call.deadline)
                                      .reply;
  if (reply.result() != wire::ClientReply::OK) return std::nullopt;
  if (call.revision != nullptr) *call.revision = reply.revision();
  return writes || reply.has_value();
}

std::optional<bool> access_by_http(const Call& call, const http1::Request& request) {
  const http1::Reply reply =
      http1::ask(call.yield, call.world, call.server, request, call.deadline);
  const int status = reply.status;
  if (status != 200 && status != 201 && status != 404) return std::nullopt;
  const std::string& etag = reply.header("etag");
  if (call.revision != nullptr && etag.size() > 2)
    *call.revision = parse_number<std::uint64_t>(etag.substr(1, etag.size() - 2)).value_or(0);
  return status != 404;
}

std::optional<bool> access_controller(const Call& call, const std::string& key, bool writes) {
  return access_by_http(call, {.method = writes ? "PUT" : "GET",
                               .path = "/v1/kv/app/" + key,
                               .body = writes ? R"({"value": "v"})" : ""});
}

std::optional<bool> access_ring(const Call& call, const std::string& key, bool writes) {
  if (!writes) return access_by_http(call, {"GET", "/kv/" + key});
  const nlohmann::json pair{{"key", key}, {"value", encode_base64(key)}};
  return access_by_http(call, {.method = "POST", .path = "/kv", .body = dump_json(pair)});
}

std::optional<bool> access_partitions(const Call& call, const std::string& key, bool writes) {
  mkv::UpsertRequest upsert;
  upsert.add_items()->set_key(key);
  mkv::GetRequest get;
  get.set_key(key);
  const http2::Reply reply =
      partition::Connections(call.world)
          .call(call.yield, call.server, writes ? "/mkv.DataPlane/Upsert" : "/mkv.DataPlane/Get",
                writes ? upsert.SerializeAsString() : get.SerializeAsString(),
                {.deadline = call.deadline});
  mkv::Response response;
  if (!reply.status.ok() || !response.ParseFromString(reply.message)) return std::nullopt;
  if (response.status() != mkv::SUCCESS && response.status() != mkv::NOT_FOUND) return std::nullopt;
  if (call.revision != nullptr) *call.revision = response.etag();
  return response.status() == mkv::SUCCESS;
}

std::optional<Bytes> download(const Call& call, const http1::Request& request) {
  http1::Reply reply = http1::ask(call.yield, call.world, call.server, request, call.deadline);
  return reply.status == 200 ? std::optional(std::move(reply.body)) : std::nullopt;
}

std::optional<Bytes> download_backup(const Call& call) {
  return download(call, {"GET", "/v1/backup"});
}

std::optional<Bytes> download_snapshot(const Call& call) {
  const auto lines =
      download(call, {.method = "POST", .path = "/v3/maintenance/snapshot", .body = "{}"});
  if (!lines) return std::nullopt;
  Bytes file;
  for (auto at = lines->find('{'); at != Bytes::npos;
       at = lines->find('{', lines->find('\n', at))) {
    const nlohmann::json message = parse_json_text(lines->substr(at, lines->find('\n', at) - at));
    if (!message.contains("result")) return std::nullopt;
    file += decode_base64(message["result"].value("blob", "")).value_or("");
  }
  return file;
}

partition::Options partition_options() {
  partition::Options options;
  options.split_at = {"k3", "k6"};
  options.gateway = true;
  options.has_planner = true;
  options.make_store = [](World& world) {
    return state_store::make_engine_store(world, kSmallEngine);
  };
  return options;
}

constexpr StoreKind kKinds[] = {
    {"map",
     access_by_frames,
     download_backup,
     [](World& world, ReplicaOptions options) -> MadeNode {
       const service::FrontOptions front{.origins = service::policy_without_pages(options, {})};
       return std::make_unique<map::Node>(world, std::vector{std::move(options)}, front);
     },
     [](World& world, const ReplicaOptions& options, machine::Snapshot& file) {
       return status_of(map::restore_store(world, options, file));
     },
     {.survey = map::survey_map}},
    {"mvcc",
     access_by_frames,
     download_snapshot,
     [](World& world, ReplicaOptions options) -> MadeNode {
       // As with --memory-mib-max=512: a range delete may be a large commit, but no request of
       // puts.
       etcd::Options small{.engine = kSmallEngine};
       small.slicing.large_commit_bytes = kSmallEngine.flush_bytes / 2;
       return std::make_unique<etcd::Node>(world, std::move(options), small);
     },
     [](World& world, const ReplicaOptions& options, machine::Snapshot& file) -> Status {
       if (options.join) return Error{Errc::kInvalid, "--restore is for a first member"};
       return status_of(etcd::restore_store(world, options, {.engine = kSmallEngine}, file));
     },
     {.survey = etcd::survey_mvcc},
     /*has_etcd_flags=*/true},
    {"controller",
     access_controller,
     download_backup,
     [](World& world, ReplicaOptions options) -> MadeNode {
       return std::make_unique<controller::Node>(world, std::move(options));
     },
     [](World& world, const ReplicaOptions& options, machine::Snapshot& file) {
       return status_of(controller::restore_store(world, options, file));
     },
     {.survey = controller::survey_controller}},
    {"partition",
     access_partitions,
     download_backup,
     [](World& world, ReplicaOptions options) -> MadeNode {
       options.other_client_addresses = {{options.client_address.host, kControlPort}};
       return std::make_unique<partition::Node>(world, std::move(options), partition_options());
     },
     [](World& world, const ReplicaOptions& options, machine::Snapshot& file) {
       return status_of(partition::restore_store(world, options, partition_options(), file));
     },
     {.survey = partition::survey_partitions, .has_many_groups = true}},
    {"ring", access_ring, download_backup},
};

}  // namespace

const StoreKind& kind_named(const std::string& name) {
  const StoreKind* const kind =
      std::ranges::find(kKinds, name, [](const StoreKind& one) { return std::string(one.name); });
  PLUMB_ASSERT(kind != std::end(kKinds), name);
  return *kind;
}

}  // namespace plumbline::procedures
