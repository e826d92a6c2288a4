#include "nodes/controller/node.h"

#include <memory>
#include <optional>
#include <utility>

#include "nodes/controller/grpc_service.h"
#include "nodes/controller/json.h"
#include "nodes/controller/routes.h"
#include "nodes/replica/store.h"
#include "nodes/service/access/rights.h"
#include "nodes/service/raft_front/raft_front.h"

namespace plumbline::controller {
namespace {

// A byte of a name takes up to 3 bytes in a path, and one of a value up to 6 in JSON.
constexpr http1::SizeLimits kRequestSize{.head_bytes = 64 << 10, .body_bytes = 8 << 20};
constexpr std::size_t kMessageBytesMax = Store::kCommandBytesMax + (64 << 10);

// Only the console takes the server's own pages. The routes of the API refuse them.
service::FrontOptions front_options(const replica::Group& group, const Options& options) {
  return {.http = {kRequestSize},
          .grpc = {.limits = {.message_bytes = kMessageBytesMax}},
          .origins = {{access::Pages::kOwn, group.options().client_address.host, options.origins}},
          .refuse = [](int status, const std::string& why) { return refuse({status, why}); }};
}

}  // namespace

class Service {
 public:
  Service(World& world, replica::Group& group, std::shared_ptr<LiveState> live, Options options)
      : front_(world, group, front_options(group, options)),
        store_(world, group, front_.grpc(), std::move(live), std::move(options)),
        feed_(world, store_, event_to_json),
        router_(front_.http(), store_, group.options().client_address),
        grpc_(world, store_, front_.grpc()) {
    front_.check_forwarding(store_.executor());
    add_write_routes(router_, store_);
    add_read_routes(router_, store_, feed_);
    add_usage_routes(router_, store_);
    add_token_routes(router_, store_);
    add_backup_route(router_, store_);
  }

  void serve(replica::HttpClient client) { client.hand_to(front_); }

  service::RaftFront& front() { return front_; }
  Store& store() { return store_; }

 private:
  service::RaftFront front_;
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
    service_->front().attach(replica);
  }

  // No bytes of a frame may become a command, which names its own caller. The machine refuses this.
  Blob encode_command(replica::Command&&) const override { return {}; }

  bool frees_space(BytesView bytes) const override {
    using Kind = namespaces::Command::Kind;
    const auto command = namespaces::decode_command(bytes);
    return command && (command->kind != Kind::kWrite || namespaces::only_deletes(*command));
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
    : StoreNode(world, {std::move(replica)}, std::move(options)) {}

Node::~Node() = default;

http1::Server& Node::http() { return own_store().service().front().http(); }
Store& Node::store() { return own_store().service().store(); }

const namespaces::Summary& Node::summary() const {
  return own_store().service().store().live().summary();
}

}  // namespace plumbline::controller
