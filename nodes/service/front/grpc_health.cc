#include "nodes/service/front/grpc_health.h"

#include <optional>
#include <string>
#include <utility>

#include "network/grpc/messages.pb.h"
#include "nodes/service/front/reflection.h"

namespace plumbline::service {
namespace {

using grpc_wire::HealthResponse;

constexpr Duration kWatchEvery = seconds(1);

struct HealthMethod {
  HealthResponse::Status status_of(Yield& yield, const std::string& name) const {
    if (name.empty() && whole == ServerHealth::kAlwaysServing) return HealthResponse::SERVING;
    const bool is_known = name.empty() || name == "livez" || name == "readyz" ||
                          (whole == ServerHealth::kReadiness && services_of(server).contains(name));
    if (!is_known) return HealthResponse::SERVICE_UNKNOWN;
    const Probe probe = name == "livez" ? Probe::kLive : Probe::kReady;
    return probes.find_problem(yield, probe) ? HealthResponse::NOT_SERVING
                                             : HealthResponse::SERVING;
  }

  http2::GrpcStatus operator()(Yield& yield, http2::ServerCall call) const {
    const std::optional<Bytes> message = call.read(yield);
    grpc_wire::HealthRequest request;
    if (!message || !request.ParseFromString(*message)) {
      return http2::malformed_request();
    }
    return call.continue_with(
        [this, name = request.service(), sent = HealthResponse()](
            Yield& own, http2::ServerCall& open) mutable { return report(own, open, name, sent); });
  }

  http2::GrpcStatus report(Yield& yield, http2::ServerCall& call, const std::string& name,
                           HealthResponse& sent) const {
    if (call.over()) return {};
    const HealthResponse::Status status = status_of(yield, name);
    if (status == HealthResponse::SERVICE_UNKNOWN && !watches)
      return {http2::GrpcCode::kNotFound, "unknown service"};
    if (status != sent.status()) {
      sent.set_status(status);
      call.write(yield, sent.SerializeAsString());
    }
    if (watches)
      world.tasks.call_at(world.clock.now() + kWatchEvery,
                          [waker = yield.rest()] { waker.wake(); });
    return {};
  }

  World& world;
  const http2::Server& server;
  const Probes& probes;
  ServerHealth whole;
  bool watches;
};

}  // namespace

void add_grpc_health(World& world, http2::Server& server, const Probes& probes,
                     ServerHealth whole) {
  server.add("/grpc.health.v1.Health/Check", HealthMethod{world, server, probes, whole, false});
  server.add("/grpc.health.v1.Health/Watch", HealthMethod{world, server, probes, whole, true});
}

}  // namespace plumbline::service
