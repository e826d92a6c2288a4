#include "scenarios/stores/raft/front_visit.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <string_view>

#include "network/grpc/messages.pb.h"
#include "network/http2/client.h"
#include "network/http2/message_reader.h"
#include "nodes/base/parse_number.h"
#include "scenarios/cluster/cluster.h"

namespace plumbline::scenarios {
namespace {

using grpc_wire::HealthResponse;
using grpc_wire::ReflectionRequest;
using grpc_wire::ReflectionResponse;
using http2::GrpcCode;

constexpr const char* kHealthCheck = "/grpc.health.v1.Health/Check";
constexpr const char* kHealthService = "grpc.health.v1.Health";

bool has_part(BytesView text, BytesView part) { return text.find(part) != BytesView::npos; }

Bytes health_request(const char* service) {
  grpc_wire::HealthRequest request;
  request.set_service(service);
  return request.SerializeAsString();
}

HealthResponse::Status health_in(const Bytes& message) {
  HealthResponse response;
  return response.ParseFromString(message) ? response.status() : HealthResponse::UNKNOWN;
}

// Faults and limits cause the other codes.
bool is_from_method(const http2::GrpcStatus& status) {
  return status.ok() || status.code == GrpcCode::kNotFound ||
         status.code == GrpcCode::kInvalidArgument || status.code == GrpcCode::kUnimplemented;
}

// Each file comes once, and with all that it imports.
bool is_complete(const grpc_wire::Files& files) {
  std::set<std::string> names;
  std::set<std::string> imports;
  for (const Bytes& descriptor : files.file()) {
    grpc_wire::FileOutline file;
    if (!file.ParseFromString(descriptor) || !names.insert(file.name()).second) return false;
    imports.insert(file.imports().begin(), file.imports().end());
  }
  return !names.empty() && std::ranges::includes(names, imports);
}

std::uint64_t sum_of(const FrontVisit::Metrics& metrics, std::string_view prefix) {
  std::uint64_t sum = 0;
  for (const auto& [name, value] : metrics) sum += name.starts_with(prefix) ? value : 0;
  return sum;
}

// The sample that must equal this one, if this is the count of a histogram of times.
std::optional<std::string> last_bucket_of(const std::string& sample) {
  constexpr std::string_view kCount = "_count";
  const std::string name = sample.substr(0, sample.find('{'));
  if (!name.ends_with("_seconds_count")) return std::nullopt;
  std::string labels = name == sample ? "{" : sample.substr(name.size());
  if (labels.ends_with('}')) labels.back() = ',';
  return name.substr(0, name.size() - kCount.size()) + "_bucket" + labels + R"(le="+Inf"})";
}

std::vector<std::string> methods_that_need_a_field(const std::string& store) {
  std::vector<std::string> all;
  const auto add = [&](const std::string& service, std::initializer_list<const char*> methods) {
    for (const char* const method : methods) all.push_back("/" + service + "/" + method);
  };
  if (store == "mvcc" || store == "ring") {
    add("etcdserverpb.Cluster", {"MemberAdd", "MemberRemove", "MemberUpdate", "MemberPromote"});
    add("etcdserverpb.Maintenance", {"MoveLeader"});
  }
  if (store == "mvcc") add("etcdserverpb.Lease", {"LeaseRevoke"});
  if (store == "controller") add("KVService", {"Get", "Put"});
  return all;
}

}  // namespace

FrontVisit::FrontVisit(const ClientContext& context, const Server& server)
    : context_(context),
      server_(server),
      deadline_(context.world.clock.now() + milliseconds(context.slot.spec.attempt_ms.low)),
      http_(context.world, server.address) {}

void FrontVisit::expect(bool holds, const std::string& otherwise) const {
  if (!holds) context_.recorder.object("monitoring", name_of(server_.node) + " " + otherwise);
}

http1::Reply FrontVisit::call(Yield& yield, const http1::Request& request) {
  if (context_.world.clock.now() >= deadline_) return {};
  http1::Reply reply = http_.call(yield, request, deadline_);
  return reply.fate == http1::Reply::Fate::kAnswered ? reply : http1::Reply();
}

void FrontVisit::expect_answer(Yield& yield, const http1::Request& request, int status,
                               BytesView part) {
  const http1::Reply reply = call(yield, request);
  expect(reply.status == 0 || (reply.status == status && has_part(reply.body, part)),
         "answers " + request.path + " with " + std::to_string(reply.status) + " " +
             reply.body.substr(0, 200) + "; expected is " + std::to_string(status) + " " +
             Bytes(part));
}

std::optional<bool> FrontVisit::probe(Yield& yield, const std::string& path,
                                      const std::string& query) {
  const http1::Reply reply = call(yield, {.method = "GET", .path = path, .query = query});
  if (reply.status == 0) return std::nullopt;
  const bool passes = !has_part(reply.body, "[-]");
  const bool is_short = reply.body == "ok\n" || has_part(query, "verbose");
  const bool omits_excluded =
      !query.starts_with("exclude=") || !has_part(reply.body, query.substr(query.find('=') + 1));
  expect(
      (passes ? reply.status == 200 && is_short : reply.status == 503) && omits_excluded,
      "answers " + path + "?" + query + " with " + std::to_string(reply.status) + " " + reply.body);
  return passes;
}

void FrontVisit::check_probes(Yield& yield) {
  expect_answer(yield, {.method = "GET", .path = "/version"}, 200, "{\"");
  // Only the MVCC store reads its disk for this probe. No store needs a quorum for it.
  expect(probe(yield, "/livez", "exclude=serializable_read").value_or(true),
         "runs, but is not live");
  probe(yield, "/readyz", "exclude=linearizable_read");
  probe(yield, "/readyz", "verbose");
  const http1::Reply health = call(yield, {.method = "GET", .path = "/health"});
  expect(health.status == 0 || health.status == (has_part(health.body, "\"false\"") ? 503 : 200),
         "answers /health with " + std::to_string(health.status) + " " + health.body);
  for (const std::string method : {"GET", "POST"}) {
    const int status = call(yield, {.method = method, .path = "/nothing"}).status;
    expect(status / 100 != 2, "answers " + method + " of an unknown path with success");
  }
}

// No store has all of them, so an unknown path is no fault.
void FrontVisit::check_single_probes(Yield& yield) {
  for (const std::string path :
       {"/livez/serializable_read", "/readyz/serializable_read", "/readyz/shutdown",
        "/readyz/non_learner", "/readyz/disk_space", "/readyz/data_corruption", "/readyz/quota",
        "/readyz/forwarding", "/readyz/partitions", "/readyz/quorum", "/readyz/group_2",
        "/readyz/commit", "/readyz/own_replicas", "/readyz/linearizable_read", "/readyz/cluster",
        "/readyz/follows_log"}) {
    const http1::Reply reply = call(yield, {.method = "GET", .path = path, .query = "verbose"});
    if (reply.status != 200 && reply.status != 503) continue;
    const std::string name = path.substr(path.rfind('/') + 1);
    const bool passes = reply.body == "ok\n" || reply.body == "[+]" + name + " ok\nok\n";
    expect(reply.status == 200 ? passes : reply.body.starts_with("[-]" + name + " failed: "),
           "answers " + path + " with " + std::to_string(reply.status) + " " + reply.body);
  }
}

FrontVisit::Metrics FrontVisit::scrape(Yield& yield) {
  const http1::Reply reply = call(yield, {.method = "GET", .path = "/metrics"});
  // A ring may ask for its key.
  if (reply.status == 0 || reply.status == 401 || reply.status == 403) return {};
  Metrics metrics;
  std::uint64_t bucket = 0;
  std::istringstream lines(reply.body);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t space = line.rfind(' ');
    const auto value = parse_number<std::uint64_t>(line.substr(space + 1));
    if (line.starts_with('#') || !value) continue;
    if (*value < bucket || !metrics.emplace(line.substr(0, space), *value).second) {
      expect(false, "reports a sample twice, or below the bucket before it: " + line);
    }
    bucket = has_part(line, "_bucket{") && !has_part(line, "+Inf") ? *value : 0;
  }
  for (const auto& [sample, count] : metrics) {
    const std::optional<std::string> last = last_bucket_of(sample);
    if (!last) continue;
    expect(metrics.contains(*last) && metrics.at(*last) == count,
           "reports " + sample + " without an equal " + *last);
  }
  const std::uint64_t ended = sum_of(metrics, "plumbline_requests_total{");
  expect(ended == sum_of(metrics, "plumbline_request_duration_seconds_count{") &&
             ended >= sum_of(metrics, "plumbline_request_errors_total{"),
         "reports other numbers of requests in its counters than in its histograms");
  for (const std::string name : {"plumbline_requests_in_flight", "plumbline_client_connections",
                                 "plumbline_client_received_bytes_total"}) {
    expect(metrics[name] > 0, "does not count the request for its metrics in " + name);
  }
  return metrics;
}

void FrontVisit::check_grpc_health(Yield& yield) {
  http2::Client grpc(context_.world, server_.address);
  const http2::CallOptions options{.deadline = deadline_};
  const http2::Reply unknown = grpc.call(yield, kHealthCheck, health_request("none"), options);
  if (!is_from_method(unknown.status)) return;
  expect(unknown.status.code == GrpcCode::kNotFound, "knows the health of an unknown service");
  http2::ClientCall watch = grpc.begin(yield, "/grpc.health.v1.Health/Watch", options);
  watch.write(yield, health_request("none"));
  watch.finish_writing();
  const std::optional<Bytes> first = watch.read(yield);
  expect(!first || health_in(*first) == HealthResponse::SERVICE_UNKNOWN,
         "reports the health of an unknown service to a watch");
  for (const char* service : {"livez", "", "readyz"}) {
    const http2::Reply reply = grpc.call(yield, kHealthCheck, health_request(service), options);
    if (!is_from_method(reply.status)) return;
    const HealthResponse::Status health = health_in(reply.message);
    expect(health == HealthResponse::SERVING || health == HealthResponse::NOT_SERVING,
           std::string("does not know the health of the service \"") + service + '"');
  }
}

// The check `failure-has-cause` judges the kind of refusal.
void FrontVisit::check_empty_requests(Yield& yield, const std::string& api_key) {
  http2::Client grpc(context_.world, server_.address);
  http2::CallOptions options{.deadline = deadline_};
  if (!api_key.empty()) options.metadata = {{"x-api-key", api_key}};
  for (const std::string& method : methods_that_need_a_field(context_.scenario.system)) {
    const http2::GrpcStatus status = grpc.call(yield, method, {}, options).status;
    expect(!status.ok(), "accepts an empty request of " + method);
    if (context_.world.clock.now() >= deadline_) return;
  }
}

void FrontVisit::check_grpc_over_http1(Yield& yield) {
  const Bytes message = health_request("livez");
  http1::Request request{.method = "POST",
                         .path = kHealthCheck,
                         .body = Bytes(http2::message_prefix(message.size())) + message};
  expect_answer(yield, request, 415);
  request.headers = {{"content-type", "application/grpc"}, {"user-agent", "monitor"}};
  expect_answer(yield, request, 200);
  request.body.pop_back();
  const http1::Reply torn = call(yield, request);
  expect(torn.status == 0 || torn.header("grpc-status") == "13", "accepts a part of a message");
  request.headers.emplace_back("origin", "http://elsewhere.example");
  expect_answer(yield, request, 403);
}

void FrontVisit::check_reflection(Yield& yield, const std::string& version) {
  http2::Client grpc(context_.world, server_.address);
  const std::string service = "grpc.reflection." + version + ".ServerReflection";
  http2::ClientCall stream =
      grpc.begin(yield, "/" + service + "/ServerReflectionInfo", {.deadline = deadline_});
  ReflectionRequest request;
  request.set_host(server_.address.host);
  const auto ask = [&](const std::string& subject, const auto& is_right) {
    stream.write(yield, request.SerializeAsString());
    const std::optional<Bytes> message = stream.read(yield);
    ReflectionResponse response;
    expect(!message || (response.ParseFromString(*message) &&
                        response.valid_host() == request.host() && is_right(response)),
           "gives a wrong answer by reflection about " + subject);
  };
  const auto has_files = [](const ReflectionResponse& got) { return is_complete(got.files()); };
  request.set_list_services("*");
  ask("its services", [](const ReflectionResponse& got) {
    return std::ranges::count(got.services().service(), kHealthService, &grpc_wire::Named::name) ==
           1;
  });
  request.set_file_containing_symbol(service + ".ServerReflectionInfo");
  ask("a method", has_files);
  request.set_file_by_filename("network/grpc/messages.proto");
  ask("a file", has_files);
  request.set_all_extension_numbers_of_type("plumbline.grpc_wire.Named");
  ask("a type", [](const ReflectionResponse& got) { return got.has_type_without_extensions(); });
  request.set_file_containing_extension("none");
  ask("an extension", [](const ReflectionResponse& got) { return got.has_failure(); });
  request.set_file_by_filename(std::string(4097, 'x'));
  ask("a name that is too long", [](const ReflectionResponse&) { return false; });
}

}  // namespace plumbline::scenarios
