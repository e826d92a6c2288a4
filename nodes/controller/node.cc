#include "nodes/controller/node.h"

#include <utility>

#include "nodes/controller/grpc_service.h"
#include "nodes/controller/intake.h"
#include "nodes/controller/json.h"
#include "nodes/controller/routes.h"
#include "nodes/service/access/rights.h"

namespace plumbline::controller {
namespace {

// A byte of a name takes up to 3 bytes in a path, and one of a value up to 6 in JSON.
constexpr http1::SizeLimits kRequestSize{.head_bytes = 64 << 10, .body_bytes = 8 << 20};
constexpr std::size_t kMessageBytesMax = Store::kCommandBytesMax + (64 << 10);

// A client may need a session for its deletes. A tick removes expired keys and old history.
bool removes_data(BytesView bytes) {
  using Kind = namespaces::Command::Kind;
  const auto command = namespaces::decode_command(bytes);
  return command && (command->kind == Kind::kOpenSession || command->kind == Kind::kTick ||
                     namespaces::only_deletes(*command));
}

// Frames change members and leadership.
Result<Bytes> authorize_frame(const Guard& guard, BytesView token) {
  if (guard.has_all_rights(access::digest_of(token))) return Bytes();
  return Error{Errc::kInvalid, "this request needs the administrator's token in PLUMBCTL_TOKEN"};
}

replica::ReplicaOptions with_store(World& world, replica::ReplicaOptions options,
                                   const std::string& admin_token,
                                   const std::shared_ptr<LiveState>& live,
                                   replica::ReplicaOptions::ServeHttp serve) {
  options.store = "controller";
  options.state_folders = {Node::kDirectory};
  options.frees_space = removes_data;
  options.make_machine = [&world, live] {
    return std::make_unique<namespaces::Machine>(world, Node::kDirectory, live.get());
  };
  // No bytes of a frame may become a command, which names its own caller. The machine refuses this.
  options.encode_command = [](const replica::Command&) { return Blob(); };
  options.authorize = [live, guard = Guard(admin_token, *live)](const Stream&, BytesView token,
                                                                replica::Subject) {
    return authorize_frame(guard, token);
  };
  options.serve_http = std::move(serve);
  return options;
}

}  // namespace

class Node::Service {
 public:
  Service(World& world, replica::Group& group, std::shared_ptr<LiveState> live, Options options)
      : http1_(world, {kRequestSize}),
        http2_(world, {.limits = {.message_bytes = kMessageBytesMax}}),
        store_(world, group, http2_, std::move(live), std::move(options)),
        feed_(world, store_, event_to_json),
        router_(http1_, store_, group.options().client_address),
        grpc_(world, store_, http2_) {
    add_write_routes(router_, store_);
    add_read_routes(router_, store_, feed_);
    add_usage_routes(router_, store_);
    add_token_routes(router_, store_);
    add_backup_route(router_, store_);
  }

  void serve(std::unique_ptr<Stream> stream, Bytes received, http1::Server::Place place) {
    if (received == "PRI ")
      return http2_.serve(std::move(stream), std::move(received), std::move(place));
    http1_.serve(intake_.count(std::move(stream)), std::move(received), std::move(place));
  }

  http1::Server& http() { return http1_; }
  Store& store() { return store_; }

 private:
  Intake intake_;
  http1::Server http1_;
  http2::Server http2_;
  Store store_;
  Feed feed_;
  Router router_;
  GrpcService grpc_;
};

Node::Node(World& world, replica::ReplicaOptions replica, Options options)
    : Node(world, std::move(replica), std::move(options), std::make_shared<LiveState>()) {}

Node::Node(World& world, replica::ReplicaOptions replica, Options options,
           const std::shared_ptr<LiveState>& live)
    : Replica(world, with_store(world, std::move(replica), options.admin_token, live,
                                [this](auto... client) { service_->serve(std::move(client)...); })),
      service_(std::make_unique<Service>(world, *group(this->options().group), live,
                                         std::move(options))) {}

Node::~Node() = default;

http1::Server& Node::http() { return service_->http(); }
Store& Node::store() { return service_->store(); }

}  // namespace plumbline::controller
