#include "scenarios/stores/etcd/clients/store_client.h"

#include <algorithm>
#include <utility>

#include "network/etcd/admin.pb.h"
#include "network/etcd/auth.pb.h"
#include "nodes/base/assert.h"
#include "nodes/base/retry.h"
#include "scenarios/stores/etcd/clients/judged_calls.h"
#include "scenarios/stores/etcd/referee/referee.h"

namespace plumbline::scenarios {
namespace {

using Fate = CallResult::Fate;
using http2::GrpcCode;

constexpr Duration kAgainAfter = milliseconds(20);

// Errors that do not depend on the server that is asked.
bool is_refusal(const http2::GrpcStatus& status) {
  return status.code == GrpcCode::kInvalidArgument || status.code == GrpcCode::kOutOfRange ||
         status.code == GrpcCode::kNotFound || status.code == GrpcCode::kFailedPrecondition ||
         status.code == GrpcCode::kPermissionDenied || status.code == GrpcCode::kUnauthenticated;
}

// Servers of etcd's API promise that these errors have changed nothing.
bool has_changed_nothing(const http2::GrpcStatus& status) {
  const std::string& text = status.message;
  return text.starts_with("etcdserver: ") && text.find("timed out") == std::string::npos &&
         text.find("stopped") == std::string::npos;
}

Fate fate_of(const http2::Reply& reply) {
  if (reply.status.ok()) return Fate::kOk;
  if (reply.unprocessed) return Fate::kFailed;
  if (is_refusal(reply.status)) return Fate::kRefused;
  return has_changed_nothing(reply.status) ? Fate::kFailed : Fate::kUnknown;
}

bool has_met_limit(const CallResult& result) {
  return result.problem.find("database space exceeded") != std::string::npos ||
         result.problem.ends_with("corrupt cluster") ||
         result.problem.starts_with("etcdserver: response is too large");
}

// Merges the parts of a RangeStream into the response of a Range.
http2::Reply read_all_parts(Yield& yield, http2::ClientCall call, const std::string& request) {
  call.write(yield, request);
  call.finish_writing();
  http2::Reply reply;
  etcdserverpb::RangeStreamResponse whole;
  while (const std::optional<Bytes> part = call.read(yield)) whole.MergeFromString(*part);
  reply.message = whole.range_response().SerializeAsString();
  reply.status = call.wait_for_status(yield);
  reply.unprocessed = call.unprocessed();
  return reply;
}

}  // namespace

StoreClient::Options store_client_options(const ClientContext& context) {
  const Scenario& scenario = context.scenario;
  const Key protocol =
      Key("client.gateway").with(context.slot.id).with(context.world.incarnation.value);
  const bool speaks_json =
      scenario.option("gateway") != 0 && context.random.below(protocol, 2) == 1;
  const bool has_alarms = std::ranges::count(scenario.workloads, "alarms", &WorkloadSpec::kind) > 0;
  return {.servers = context.servers,
          .timeout = milliseconds(context.slot.spec.timeout_ms),
          .attempt = milliseconds(context.slot.spec.attempt_ms.low),
          .repeats_writes = scenario.option("retries") != 0,
          .json_style = speaks_json ? context.random.bits(protocol.with(1)) | 1 : 0,
          .gives_up_at_limits =
              has_alarms || scenario.option("quota_kib") != 0 || scenario.option("limits") != 0,
          .recorder = &context.recorder};
}

StoreClient::StoreClient(World& world, Options options)
    : world_(world), options_(std::move(options)) {
  PLUMB_ASSERT(!options_.servers.empty());
}

const std::string& StoreClient::token() const {
  auto* const judge = options_.recorder ? referee::Referee::of(*options_.recorder) : nullptr;
  return token_.empty() && judge != nullptr ? judge->root_token() : token_;
}

http2::Reply StoreClient::transmit(Yield& yield, const client::Server& server,
                                   const std::string& method, const std::string& request,
                                   const http2::CallOptions& options) {
  if (json_style() != 0) {
    GatewayClient& json = gateways_.try_emplace(server.node, world_, server.address).first->second;
    if (auto reply = json.call(yield, method, request, options, json_style()))
      return *std::move(reply);
  }
  http2::Client& grpc = clients_.try_emplace(server.node, world_, server.address).first->second;
  if (!method.ends_with("/RangeStream")) return grpc.call(yield, method, request, options);
  return read_all_parts(yield, grpc.begin(yield, method, options), request);
}

CallResult StoreClient::attempt(Yield& yield, const client::Server& server,
                                const std::string& method, const std::string& request,
                                Instant deadline, http2::Metadata metadata) {
  if (!token_.empty()) metadata.emplace_back("token", token_);
  http2::Reply reply =
      call_judged(options_.recorder, server.node, method, request, {deadline, std::move(metadata)},
                  [&](const http2::CallOptions& options) {
                    return transmit(yield, server, method, request, options);
                  });
  if (reconnects_ && world_.clock.now() >= deadline) clients_.erase(server.node);
  return {fate_of(reply), std::move(reply.message), std::move(reply.status.message), server.node,
          reply.status.code};
}

// R-etcd-23
http2::Metadata StoreClient::number_call(Yield& yield, const std::string& method) {
  if (!options_.repeats_writes || !method.starts_with("/etcdserverpb.KV/") ||
      method.ends_with("Compact"))
    return {};
  if (client_id_ == 0) {
    etcdserverpb::OpenClientResponse opened;
    const CallResult result = call(yield, "/plumbline.Retries/OpenClient", {}, true);
    opened.ParseFromString(result.message);
    client_id_ = opened.client_id();
    if (client_id_ == 0 && result.fate == CallResult::Fate::kOk && options_.recorder != nullptr)
      options_.recorder->object("client-ids", "OpenClient has succeeded, but gave no id");
    if (client_id_ == 0) return {};
  }
  const std::string sequence = std::to_string(++sequence_);
  return {{"client-id", std::to_string(client_id_)},
          {"client-sequence", sequence},
          {"client-first-unfinished", sequence}};
}

CallResult StoreClient::call(Yield& yield, const std::string& method, const std::string& request,
                             bool only_reads) {
  const http2::Metadata number = only_reads ? http2::Metadata() : number_call(yield, method);
  const Retry retry{.server = at_,
                    .servers = options_.servers.size(),
                    .may_repeat = only_reads || !number.empty(),
                    .deadline = world_.clock.now() + options_.timeout,
                    .patience = options_.attempt,
                    .pause = Retry::always(kAgainAfter)};
  CallResult result;
  bool has_lost_session = false;
  const Retry::Verdict ended = retry.run(yield, world_, [&](Instant limit) -> Retry::Attempt {
    result = attempt(yield, server(), method, request, limit, number);
    if (result.fate == Fate::kOk) return {Retry::kAnswered};
    has_lost_session = !number.empty() && result.code == GrpcCode::kAborted;
    if (has_lost_session || result.fate == Fate::kRefused ||
        (options_.gives_up_at_limits && has_met_limit(result)))
      return {Retry::kRefused};
    return {result.fate == Fate::kFailed ? Retry::kFailed : Retry::kUnknown};
  });
  if (has_lost_session) client_id_ = sequence_ = 0;
  if (ended == Retry::kUnknown && !only_reads) result.fate = Fate::kUnknown;
  return result;
}

CallResult StoreClient::call_at(Yield& yield, const client::Server& server,
                                const std::string& method, const std::string& request) {
  return attempt(yield, server, method, request, world_.clock.now() + options_.attempt);
}

}  // namespace plumbline::scenarios
