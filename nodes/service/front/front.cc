#include "nodes/service/front/front.h"

#include <algorithm>

#include "network/http1/effect.h"
#include "nodes/base/hex.h"
#include "nodes/base/quote_json.h"
#include "nodes/base/why.h"
#include "nodes/fiber/accept.h"
#include "nodes/fiber/connection_threads.h"
#include "nodes/service/front/grpc_over_http1.h"
#include "nodes/service/front/reflection.h"
#include "nodes/world/memory_budget.h"

namespace plumbline::service {
namespace {

constexpr BytesView kHttp2Start = "PRI ";

void report_budget(const MemoryBudget& budget, MetricsText& text) {
  text.gauge("plumbline_memory_budget_bytes", "Memory that the work for clients may hold.")
      .add(budget.limit());
  text.gauge("plumbline_memory_held_bytes", "Memory that it holds.").add(budget.held());
  text.gauge("plumbline_memory_held_peak_bytes", "The most that it has held.").add(budget.peak());
  text.gauge("plumbline_memory_waiters", "Requests and answers that wait for memory.")
      .add(budget.waiters());
}

void report_threads(const ConnectionThreads& threads, MetricsText& text) {
  const auto name_of = [](ThreadNumber thread) {
    return label("thread", thread == kLoop ? "loop" : "connections-" + std::to_string(thread));
  };
  text.counter("plumbline_thread_cpu_seconds_total",
               "CPU time of the event loop, and of each connection thread.");
  for (ThreadNumber thread = kLoop; thread <= threads.count(); ++thread)
    text.add(threads.busy_time(thread), name_of(thread));
  if (threads.count() == 0) return;
  text.gauge("plumbline_thread_connections", "Connections that a connection thread serves.");
  for (ThreadNumber thread = 1; thread <= threads.count(); ++thread)
    text.add(threads.connections_of(thread), name_of(thread));
}

}  // namespace

Front::Front(World& world, std::string store, FrontOptions options)
    : world_(world), store_(std::move(store)), options_(std::move(options)), traffic_(world.clock) {
  add_port();
  for (const Check& check : options_.checks) probes_.add(check);
  probes_.add({.name = "shutdown",
               .run =
                   [this](Yield&) {
                     return is_stopping_ ? because(why::kStopping, "the node is stopping")
                                         : Problem();
                   },
               .is_quiet = true});
}

void Front::refuse_while(std::function<Problem()> refusal, std::vector<std::string> open_paths) {
  PLUMB_ASSERT(!ports_.front().is_complete);
  refusal_ = std::move(refusal);
  open_paths_ = std::move(open_paths);
  open_paths_.insert(open_paths_.end(), {"/metrics", "/version"});
  probes_.add({.name = "cluster", .run = [this](Yield&) { return refusal_(); }, .is_quiet = true});
}

void Front::hold_while(std::function<Problem()> hold, std::vector<std::string> open) {
  PLUMB_ASSERT(refusal_ && !ports_.front().is_complete, "refuse_while() comes first");
  hold_ = closed_while(std::move(hold), std::move(open));
  add_metrics([this](MetricsText& text) {
    text.gauge("plumbline_waits_for_members", "1 while the node waits for its cluster to form.")
        .add(hold_.why().has_value());
  });
}

void Front::send_away_while(std::function<Problem()> lag, std::vector<std::string> open) {
  PLUMB_ASSERT(!ports_.front().is_complete);
  lag_ = closed_while(std::move(lag), std::move(open));
  probes_.add(
      {.name = "follows_log", .run = [this](Yield&) { return lag_.why(); }, .is_quiet = true});
}

Front::Closure Front::closed_while(std::function<Problem()> why, std::vector<std::string> open) {
  open.insert(open.end(), {"/grpc.", "/plumbctl/v1/nodes", "/metrics", "/version"});
  return {std::move(why), std::move(open)};
}

Problem Front::Closure::find(std::string_view path) const {
  const Problem problem = why ? why() : Problem();
  const auto opens = [path](const std::string& prefix) { return path.starts_with(prefix); };
  return problem && std::ranges::none_of(open, opens) ? problem : Problem();
}

// This waits for the first connection. So the store's routes come first, and calls that the store's
// wrappers refuse are counted.
void Front::complete(Port& port) {
  add_routes(port.http);
  port.http.wrap(std::bind_front(&Front::answer, this));
  add_grpc_health(world_, port.grpc, probes_, options_.health);
  add_reflection(port.grpc);
  add_grpc_routes(world_, port.http, port.grpc);
  if (refusal_ || lag_.why) {
    port.grpc.wrap([this](Yield&, http2::ServerCall& call, const auto& next) -> http2::GrpcStatus {
      std::optional<http2::GrpcStatus> refusal = refuse_call(call.method());
      return refusal ? std::move(*refusal) : next();
    });
  }
  traffic_.count_calls(port.grpc);
  port.is_complete = true;
}

void Front::add_routes(http1::Server& http) {
  probes_.add_routes(http);
  http.add("GET", "/metrics", [this](Yield&, const http1::Request&) { return answer_metrics(); });
  http.add("GET", "/version", [this](Yield&, const http1::Request&) {
    return http1::Response{
        .content_type = "application/json",
        .body = R"({"version":")" PLUMBLINE_VERSION R"(","store":)" + quote_json(store_) + "}"};
  });
}

http1::Response Front::answer_metrics() const {
  MetricsText text;
  text.gauge("plumbline_version", "The version of this program.")
      .add(1, label("version", PLUMBLINE_VERSION));
  text.gauge("plumbline_store", "The kind of store.").add(1, label("store", store_));
  traffic_.report(text);
  report_budget(*memory_of(world_), text);
  if (world_.connection_threads != nullptr) report_threads(*world_.connection_threads, text);
  for (const Report& report : reports_) report(text);
  return {.content_type = "text/plain; version=0.0.4; charset=utf-8", .body = text.text()};
}

http1::Response Front::answer(const http1::Request& request, std::string_view route,
                              const std::function<http1::Response()>& next) {
  Requests& requests = traffic_.begin(kHttp, route.empty() ? "unknown" : route);
  const Instant began = world_.clock.now();
  std::optional<http1::Response> refusal = refuse_origin(request);
  if (!refusal) refusal = refuse_other_store(request);
  if (!refusal) refusal = refuse_client(request);
  return http1::when_answered(refusal ? std::move(*refusal) : next(),
                              [this, &request, &requests, began](http1::Response& response) {
                                if (http1::names_store(request.headers))
                                  http1::name_store(response.headers, identity_());
                                requests.end(response.status, world_.clock.now() - began);
                              });
}

std::optional<http1::Response> Front::refuse_origin(const http1::Request& request) const {
  // A load balancer may send any name as Host, and the answers of probes show no data.
  if (!options_.origins || http1::is_probe(request.path)) return std::nullopt;
  if (exempt_path_ && request.path.starts_with(*exempt_path_)) return std::nullopt;
  const std::optional<std::string> why = access::check_origin(*options_.origins, request.headers);
  if (!why) return std::nullopt;
  return refuse(403, *why);
}

// A node without a store refuses too: it may found another one while the request waits.
std::optional<http1::Response> Front::refuse_other_store(const http1::Request& request) const {
  const std::uint64_t named = http1::store_in(request.headers).identity;
  if (named == 0 || named == identity_().identity) return std::nullopt;
  http1::Response response =
      refuse(503, because(why::kOtherStore, "this server does not have the client's store ") +
                      hex16(named) + "; see `plumbctl status`");
  http1::mark_as_not_executed(response);
  return response;
}

std::optional<http1::Response> Front::refuse_client(const http1::Request& request) const {
  Problem why = refusal_ ? refusal_() : Problem();
  if (!why) why = hold_.find(request.path);
  if (!why) why = lag_.find(request.path);
  if (!why || http1::is_probe(request.path) || std::ranges::count(open_paths_, request.path) != 0)
    return std::nullopt;
  http1::Response response = refuse(503, *why);
  http1::mark_as_not_executed(response);
  return response;
}

std::optional<http2::GrpcStatus> Front::refuse_call(std::string_view method) const {
  if (const Problem why = refusal_ ? refusal_() : Problem())
    return http2::GrpcStatus{http2::GrpcCode::kUnavailable, *why};
  if (const Problem why = hold_.find(method)) return http2::GrpcStatus{options_.hold_code, *why};
  const Problem why = lag_.find(method);
  if (!why) return std::nullopt;
  return http2::GrpcStatus{http2::GrpcCode::kUnavailable,
                           options_.word_lag ? options_.word_lag(method, *why) : *why};
}

http1::Response Front::refuse(int status, const std::string& why) const {
  if (options_.refuse) return options_.refuse(status, why);
  return {.status = status, .body = why + "\n"};
}

void Front::serve(Port& port, std::unique_ptr<Stream> stream, Bytes received, Place place) {
  if (!port.is_complete) complete(port);
  stream = traffic_.count(std::move(stream), received.size());
  if (received == kHttp2Start) {
    port.grpc.serve(std::move(stream), std::move(received), std::move(place));
  } else {
    port.http.serve(std::move(stream), std::move(received), std::move(place));
  }
}

void Front::serve_at(std::unique_ptr<Listener> listener, std::shared_ptr<Clients> clients,
                     Port* port) {
  world_.tasks.spawn("front.accept", [this, port, listener = std::move(listener),
                                      clients = std::move(clients)](Yield& yield) {
    accept(yield, *listener, *clients, port == nullptr ? ports_.front() : *port);
  });
}

void Front::accept(Yield& yield, Listener& listener, Clients& clients, Port& port) {
  const auto take = [&](std::unique_ptr<Stream> stream, Bytes received, Place place) {
    // A client that has sent a frame of a Raft store would wait for an answer until its timeout.
    if (received.find('\0') == Bytes::npos)
      serve(port, std::move(stream), std::move(received), std::move(place));
  };
  accept_clients(yield, world_, listener, clients,
                 {.first_bytes = kHttp2Start.size(), .wait = options_.http.silence, .serve = take});
}

void Front::shut_down() {
  is_stopping_ = true;
  for (Port& port : ports_) {
    port.http.shut_down();
    port.grpc.shut_down();
  }
}

bool Front::is_drained() const {
  const auto is_closed = [](const Port& port) { return port.grpc.connections() == 0; };
  return traffic_.running() == 0 && std::ranges::all_of(ports_, is_closed);
}

}  // namespace plumbline::service
