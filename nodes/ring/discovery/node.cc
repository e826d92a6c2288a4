#include "nodes/ring/discovery/node.h"

#include <optional>
#include <utility>
#include <vector>

#include "nodes/etcd/leader_check.h"
#include "nodes/etcd/members/cluster.h"
#include "nodes/etcd/state/memory_machine.h"
#include "nodes/replica/store.h"
#include "nodes/replica/store_node.h"
#include "nodes/ring/discovery/guard.h"
#include "nodes/ring/discovery/service.h"
#include "nodes/ring/http/answers.h"
#include "nodes/service/raft_front/raft_front.h"

namespace plumbline::discovery {

// The machine refuses the commands of the map, so plumbctl can change members here, but no record.
class NodeStore final : public replica::Store {
 public:
  NodeStore(World& world, Options options)
      : world_(world),
        tls_world_(options.tls_world == nullptr ? world : *options.tls_world),
        options_(std::move(options)) {}

  Traits traits() override {
    return {.name = "discovery", .checks_rights = !options_.api_key.empty(), .speaks_http = true};
  }

  replica::MakeMachine machines() override {
    return [live = live_] { return std::make_unique<etcd::MemoryMachine>(live); };
  }

  void attach(replica::Replica& replica) override {
    services_.emplace(*this, *replica.group(replica.options().group));
    services_->front.attach(replica);
  }

  Bytes encode_read(Bytes&&) const override { return etcd::encode({etcd::Method::kMapRead, {}}); }

  Result<Bytes> authorize(const Stream&, BytesView token, replica::Subject) override {
    return services_->guard.authorize(token);
  }

  void serve_http(replica::HttpClient client) override { client.hand_to(services_->front); }

 private:
  struct Services {
    Services(const NodeStore& store, replica::Group& group)
        : front(store.world_, group,
                {.origins = {{access::Pages::kNone, group.options().client_address.host,
                              store.options_.origins}},
                 .refuse = ring::refuse}),
          executor(store.world_, group, front.grpc(), {}),
          guard(executor, front.grpc(), store.options_.api_key),
          leader_check(store.world_, group, front.grpc()),
          cluster(store.world_, group, executor, front.grpc(), store.members_),
          table(store.world_, executor),
          service(store.world_, store.tls_world_, table, store.options_.api_key, &front.http()) {
      front.check_forwarding(executor);
    }

    plumbline::service::RaftFront front;
    etcd::Executor executor;
    Guard guard;
    etcd::LeaderCheck leader_check;
    etcd::Cluster cluster;
    Table table;
    Service service;
  };

  World& world_;
  World& tls_world_;
  const Options options_;
  const etcd::MemberOptions members_ = {};
  std::shared_ptr<etcd::LiveState> live_ = std::make_shared<etcd::LiveState>(world_.clock);
  std::optional<Services> services_;
};

std::unique_ptr<replica::Replica> make_node(World& world, replica::ReplicaOptions options,
                                            std::string api_key, World* tls_world) {
  return make_member(world, std::move(options), {std::move(api_key), tls_world});
}

std::unique_ptr<replica::Replica> make_member(World& world, replica::ReplicaOptions replica,
                                              Options options) {
  return std::make_unique<replica::StoreNode<NodeStore>>(world, std::vector{std::move(replica)},
                                                         std::move(options));
}

}  // namespace plumbline::discovery
