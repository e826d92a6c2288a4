#include "nodes/controller/node.h"

#include <memory>
#include <optional>
#include <utility>

#include "nodes/controller/grpc_service.h"
#include "nodes/controller/intake.h"
#include "nodes/controller/json.h"
#include "nodes/controller/routes.h"
#include "nodes/replica/store.h"
#include "nodes/service/access/rights.h"

namespace plumbline::controller {
namespace {

// A byte of a name takes up to 3 bytes in a path, and one of a value up to 6 in JSON.
constexpr http1::SizeLimits kRequestSize{.head_bytes = 64 << 10, .body_bytes = 8 << 20};
constexpr std::size_t kMessageBytesMax = Store::kCommandBytesMax + (64 << 10);

}  // namespace

class Service {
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

  void serve(replica::HttpClient client) {
    if (client.speaks_http2()) return client.hand_to(http2_);
    client.stream = intake_.count(std::move(client.stream));
    client.hand_to(http1_);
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

class NodeStore final : public replica::Store {
 public:
  NodeStore(World& world, Options options) : world_(world), options_(std::move(options)) {}

  Traits traits() override {
    return {.name = "controller",
            .state_folders = {Node::kDirectory},
            .checks_rights = true,
            .speaks_http = true};
  }

  replica::MakeMachine machines() override {
    return [&world = world_, live = live_] {
      return std::make_unique<namespaces::Machine>(world, Node::kDirectory, live.get());
    };
  }

  void attach(replica::Replica& replica) override {
    service_.emplace(world_, *replica.group(replica.options().group), live_, options_);
  }

  // No bytes of a frame may become a command, which names its own caller. The machine refuses this.
  Blob encode_command(replica::Command&&) const override { return {}; }

  // A client may need a session for its deletes. A tick removes expired keys and old history.
  bool frees_space(BytesView bytes) const override {
    using Kind = namespaces::Command::Kind;
    const auto command = namespaces::decode_command(bytes);
    return command && (command->kind == Kind::kOpenSession || command->kind == Kind::kTick ||
                       namespaces::only_deletes(*command));
  }

  // Frames change members and leadership.
  Result<Bytes> authorize(const Stream&, BytesView token, replica::Subject) override {
    if (service_->store().guard().has_all_rights(access::digest_of(token))) return Bytes();
    return Error{Errc::kInvalid, "this request needs the administrator's token in PLUMBCTL_TOKEN"};
  }

  void serve_http(replica::HttpClient client) override { service_->serve(std::move(client)); }

  Service& service() { return *service_; }

 private:
  World& world_;
  const Options options_;
  std::shared_ptr<LiveState> live_ = std::make_shared<LiveState>();
  std::optional<Service> service_;
};

Node::Node(World& world, replica::ReplicaOptions replica, Options options)
    : StoreNode(world, std::make_unique<NodeStore>(world, std::move(options)),
                {std::move(replica)}) {}

Node::~Node() = default;

http1::Server& Node::http() { return own_store().service().http(); }
Store& Node::store() { return own_store().service().store(); }

}  // namespace plumbline::controller
