#include "tests/scenarios/stores/etcd/request_tap.h"

#include <map>
#include <memory>
#include <typeinfo>

#include "network/http1/server.h"
#include "network/http2/server.h"
#include "network/wire/messages.pb.h"
#include "nodes/etcd/gateway/routes.h"
#include "nodes/fiber/fiber.h"
#include "sim/simulated_code.h"
#include "tests/scenarios/stores/etcd/route_fields.h"

namespace plumbline::scenarios {

using AddRoute = void(http1::Server*, std::string, const std::string&, http1::Server::Handler);
using AddMethod = void(http2::Server*, std::string, http2::Server::Method);
using ReadMessage = std::optional<Bytes>(http2::Call*, Yield&);
using ParseMessage = bool(google::protobuf::MessageLite*, const void*, int);
using SpawnTask = TaskId(fiber::Scheduler*, const char*, UniqueFunction<void(Yield&)>);

AddRoute real_add_route asm("__real_" ADD_ROUTE);
AddRoute tap_add_route asm("__wrap_" ADD_ROUTE);
AddMethod real_add_method asm("__real_" ADD_METHOD);
AddMethod tap_add_method asm("__wrap_" ADD_METHOD);
ReadMessage real_read_message asm("__real_" READ_MESSAGE);
ReadMessage tap_read_message asm("__wrap_" READ_MESSAGE);
ReadMessage real_read_or_rest asm("__real_" READ_OR_REST);
ReadMessage tap_read_or_rest asm("__wrap_" READ_OR_REST);
ParseMessage real_parse_message asm("__real_" PARSE_MESSAGE);
ParseMessage tap_parse_message asm("__wrap_" PARSE_MESSAGE);
SpawnTask real_spawn_task asm("__real_" SPAWN_TASK);
SpawnTask tap_spawn_task asm("__wrap_" SPAWN_TASK);

namespace {

using SharedHandler = std::shared_ptr<http1::Server::Handler>;

constexpr const char* kGatewayRoute = "route POST /v3/**";

struct Tap {
  ProtoFields fields;
  RequestParts parts;
  // What each running call has received. The copies of a call share the string of its method.
  std::map<const std::string*, Names> calls;
  std::map<const http1::Server*, std::weak_ptr<http1::Server::Handler>> openapi;
  bool has_read_openapi = false;
  Sabotage sabotage;
};

Tap* tap = nullptr;

// A client may have tasks and routes too, but they are no parts of the store.
bool taps_running_machine() { return tap != nullptr && sim::running_context().starts_with("[n"); }

bool breaks(const std::string& part) {
  if (!tap->sabotage.is_active()) return false;
  tap->parts.met_while_active.insert(part);
  return part == tap->sabotage.part;
}

// A call also counts if its node dies first, because a stream may have no other end.
class TappedCall {
 public:
  explicit TappedCall(const http2::Call& call) : key_(&call.method()) {
    tap->calls[key_] = {"method " + call.method()};
  }
  TappedCall(const TappedCall&) = delete;
  TappedCall& operator=(const TappedCall&) = delete;
  ~TappedCall() { tap->parts.sent.merge(tap->calls.extract(key_).mapped()); }

  void forget() { tap->calls[key_].clear(); }

 private:
  const std::string* key_;
};

void note_request(Yield& yield, const http1::Server* server, const std::string& route,
                  const http1::Request& request) {
  tap->parts.sent.insert(route);
  if (route == kGatewayRoute) tap->parts.sent.insert("route POST /v3/" + request.arguments.at(0));
  const SharedHandler describe = tap->openapi[server].lock();
  if (!describe) return;
  tap->parts.sent.merge(fields_in_request(route, request));
  if (std::exchange(tap->has_read_openapi, true)) return;
  const http1::Response response =
      (*describe)(yield, {.method = "GET", .headers = request.headers});
  tap->parts.served.merge(fields_in_openapi(response.body));
}

std::string word_refusal() {
  const Sabotage& own = tap->sabotage;
  return own.why ? because(*own.why, own.reason.message) : own.reason.message;
}

http2::GrpcStatus sabotage_call(Yield& yield, http2::ServerCall& call) {
  if (tap->sabotage.refuses) return {tap->sabotage.reason.code, word_refusal()};
  while (call.read(yield)) call.write(yield, "");
  return {};
}

// A server refuses a request for another store, and answers one for its status with success.
void sabotage_frame(wire::ClientRequest& request) {
  const std::string frame =
      "frame " + (request.has_command()    ? wire::Command::Kind_Name(request.command().kind())
                  : request.has_get()      ? "Get"
                  : request.has_change()   ? "Change"
                  : request.has_transfer() ? "Transfer"
                                           : "Status");
  tap->parts.tasks_and_frames.insert(frame);
  if (!breaks(frame)) return;
  request.set_store(1);
  if (tap->sabotage.refuses) {
    request.mutable_get();
  } else {
    request.mutable_status();
  }
}

}  // namespace

TaskId tap_spawn_task(fiber::Scheduler* scheduler, const char* name,
                      UniqueFunction<void(Yield&)> body) {
  if (taps_running_machine()) {
    const std::string task = std::string("task ") + name;
    tap->parts.tasks_and_frames.insert(task);
    if (breaks(task)) body = [](Yield&) {};
  }
  return real_spawn_task(scheduler, name, std::move(body));
}

void tap_add_route(http1::Server* server, std::string method, const std::string& path,
                   http1::Server::Handler run) {
  if (!taps_running_machine())
    return real_add_route(server, std::move(method), path, std::move(run));
  // One handler relays all methods of gRPC, and one answers all preflights.
  const std::string route = "route " + method + " " +
                            (tap->parts.served.contains("method " + path) ? "(any method of gRPC)"
                             : method == "OPTIONS"                        ? "(any path)"
                                                                          : path);
  if (tap->parts.served.insert(route).second && route == kGatewayRoute) {
    for (const auto& row : gateway::routes())
      tap->parts.served.insert("route POST /v3/" + row.first);
  }
  const auto handler = std::make_shared<http1::Server::Handler>(std::move(run));
  if (route == "route GET /openapi.json") tap->openapi[server] = handler;
  real_add_route(server, std::move(method), path, [=](Yield& yield, const http1::Request& request) {
    if (const Sabotage& own = tap->sabotage; breaks(route))
      return own.refuses ? http1::Response{.status = own.status, .body = word_refusal()}
                         : http1::Response();
    http1::Response response = (*handler)(yield, request);
    if (response.status != 401 && response.status != 403)
      note_request(yield, server, route, request);
    return response;
  });
}

void tap_add_method(http2::Server* server, std::string method, http2::Server::Method run) {
  if (tap == nullptr) return real_add_method(server, std::move(method), std::move(run));
  tap->parts.served.insert("method " + method);
  tap->fields.add_declared(tap->fields.request_of(method), tap->parts.served);
  auto observed = [run = std::move(run)](Yield& yield, http2::ServerCall call) mutable {
    if (breaks("method " + call.method())) return sabotage_call(yield, call);
    const auto tapped = std::make_shared<TappedCall>(call);
    return call.when_ended(run(yield, call),
                           [tapped](const auto&, const http2::GrpcStatus& status) {
                             if (status.code == http2::GrpcCode::kUnauthenticated ||
                                 status.code == http2::GrpcCode::kPermissionDenied) {
                               tapped->forget();
                             }
                           });
  };
  real_add_method(server, std::move(method), std::move(observed));
}

static std::optional<Bytes> note_message(const http2::Call* call, std::optional<Bytes> message) {
  if (tap != nullptr && message && tap->calls.contains(&call->method())) {
    tap->fields.add_present(tap->fields.request_of(call->method()), *message,
                            tap->calls[&call->method()]);
  }
  return message;
}

std::optional<Bytes> tap_read_message(http2::Call* call, Yield& yield) {
  return note_message(call, real_read_message(call, yield));
}

std::optional<Bytes> tap_read_or_rest(http2::Call* call, Yield& yield) {
  return note_message(call, real_read_or_rest(call, yield));
}

// The frames of the map have no table of methods: they are the alternatives of one message.
bool tap_parse_message(google::protobuf::MessageLite* message, const void* data, int size) {
  const bool is_parsed = real_parse_message(message, data, size);
  if (tap != nullptr && typeid(*message) == typeid(wire::ClientRequest)) {
    const std::string type = "plumbline.wire.ClientRequest";
    tap->fields.add_declared(type, tap->parts.served);
    tap->fields.add_present(type, BytesView(static_cast<const char*>(data), size), tap->parts.sent);
    if (is_parsed) sabotage_frame(static_cast<wire::ClientRequest&>(*message));
  }
  return is_parsed;
}

RequestParts tap_requests(const std::function<void()>& simulate, Sabotage sabotage) {
  Tap own;
  own.sabotage = std::move(sabotage);
  tap = &own;
  simulate();
  tap = nullptr;
  for (auto& call : own.calls) own.parts.sent.merge(call.second);
  std::erase_if(own.parts.sent,
                [&](const std::string& name) { return !own.parts.served.contains(name); });
  return own.parts;
}

}  // namespace plumbline::scenarios
