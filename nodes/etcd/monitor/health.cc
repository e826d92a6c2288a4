#include "nodes/etcd/monitor/health.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "network/etcd/health.pb.h"
#include "network/http1/path.h"
#include "nodes/etcd/state/machine.h"
#include "nodes/raft/membership.h"

namespace plumbline::etcd {
namespace {

using HealthResponse = grpc::health::v1::HealthCheckResponse;

constexpr Duration kHealthyWithin = seconds(5);

// All values of a parameter in the query.
std::vector<std::string> values_in_query(const http1::Request& request, std::string_view name) {
  std::vector<std::string> values;
  for (auto& [given, value] : http1::parse_query(request.query).value_or(http1::Headers())) {
    if (given == name) values.push_back(std::move(value));
  }
  return values;
}

bool query_has(const http1::Request& request, std::string_view name, std::string_view value) {
  return std::ranges::count(values_in_query(request, name), value) > 0;
}

// As in etcd, the server as a whole is serving whenever it answers, and has no named services.
http2::GrpcStatus answer_grpc_health(Yield& yield, http2::ServerCall& call, bool watches) {
  const std::optional<Bytes> message = call.read(yield);
  grpc::health::v1::HealthCheckRequest request;
  if (!message || !request.ParseFromString(*message)) {
    return {http2::GrpcCode::kInternal, "the request is no message of its method"};
  }
  const bool is_known = request.service().empty();
  if (!is_known && !watches) return {http2::GrpcCode::kNotFound, "unknown service"};
  HealthResponse response;
  response.set_status(is_known ? HealthResponse::SERVING : HealthResponse::SERVICE_UNKNOWN);
  call.write(yield, response.SerializeAsString());
  if (watches) call.wait_until_over(yield);
  return {};
}

}  // namespace

Health::Health(World& world, replica::Group& group, Executor& executor, http2::Server& grpc)
    : world_(world), group_(group), executor_(executor) {
  for (const bool watches : {false, true}) {
    grpc.add(watches ? "/grpc.health.v1.Health/Watch" : "/grpc.health.v1.Health/Check",
             [watches](Yield& yield, http2::ServerCall call) {
               return answer_grpc_health(yield, call, watches);
             });
  }
}

void Health::add_routes(http1::Server& http) {
  http.add("GET", "/health", [this](Yield& yield, const http1::Request& request) {
    return answer_health(yield, request);
  });
  const auto add = [&](const std::string& path, const std::vector<Check>& checks) {
    http.add("GET", path, [this, checks](Yield& yield, const http1::Request& request) {
      return answer_checks(yield, request, checks);
    });
  };
  const auto add_all = [&](const std::string& path, const std::vector<Check>& checks) {
    add(path, checks);
    for (const Check& check : checks) add(path + "/" + std::string(check.name), {check});
  };
  const Check local{"serializable_read", &Health::check_local_read};
  add_all("/livez", {local});
  add_all("/readyz", {{"data_corruption", &Health::check_corruption},
                      local,
                      {"linearizable_read", &Health::check_linearizable_read},
                      {"non_learner", &Health::check_voter}});
}

http1::Response Health::answer_health(Yield& yield, const http1::Request& request) {
  const auto is_excluded = [&](const std::string& alarm) {
    return query_has(request, "exclude", alarm);
  };
  const bool is_healthy =
      std::ranges::all_of(alarms(), is_excluded) &&
      (query_has(request, "serializable", "true") ? check_local_read(yield)
                                                  : check_linearizable_read(yield))
          .empty();
  if (is_healthy) return {.body = R"({"health":"true"})"};
  return {.status = 503, .body = "{\"health\":\"false\"}\n"};
}

http1::Response Health::answer_checks(Yield& yield, const http1::Request& request,
                                      const std::vector<Check>& checks) {
  std::string lines;
  bool has_failed = false;
  for (const Check& check : checks) {
    if (query_has(request, "exclude", check.name)) continue;
    const std::string problem = (this->*check.run)(yield);
    has_failed = has_failed || !problem.empty();
    lines.append(problem.empty() ? "[+]" : "[-]").append(check.name);
    lines.append(problem.empty() ? " ok" : " failed: " + problem).append("\n");
  }
  if (has_failed) return {.status = 503, .body = lines};
  return {.body = (values_in_query(request, "verbose").empty() ? "" : lines) + "ok\n"};
}

std::vector<std::string> Health::alarms() const {
  std::vector<std::string> names;
  wire::Status status;
  group_.describe(status);
  if (status.disk_full()) names.emplace_back("NOSPACE");
  for (const Alarm& alarm : machine_of(group_).alarms().all()) {
    names.push_back(etcdserverpb::AlarmType_Name(alarm.type));
  }
  return names;
}

std::string Health::check_corruption(Yield& /*yield*/) {
  return std::ranges::count(alarms(), "CORRUPT") > 0 ? "alarm activated: CORRUPT" : "";
}

// Needs no leader, because a restart would not help a member that has none.
std::string Health::check_local_read(Yield& yield) {
  const Status read =
      machine_of(group_).show(yield, [](const mvcc::Store&, const mvcc::Backend&) {});
  return read ? "" : read.error().message();
}

std::string Health::check_linearizable_read(Yield& yield) {
  if (!group_.core()->leader()) return "etcdserver: no leader";
  const replica::Reply reply = executor_.catch_up(yield, world_.clock.now() + kHealthyWithin);
  return reply.how == replica::Ended::kDone ? "" : "etcdserver: request timed out";
}

std::string Health::check_voter(Yield& /*yield*/) {
  const bool learns =
      raft::find_learner(group_.core()->configuration(), group_.options().self) != nullptr;
  return learns ? "not supported for learner" : "";
}

}  // namespace plumbline::etcd
