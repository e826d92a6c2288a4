#include "nodes/ring/discovery/node.h"

#include <optional>
#include <utility>
#include <vector>

#include "nodes/etcd/leader_check.h"
#include "nodes/etcd/members/cluster.h"
#include "nodes/etcd/state/memory_machine.h"
#include "nodes/replica/store.h"
#include "nodes/replica/store_node.h"
#include "nodes/ring/discovery/service.h"
#include "nodes/service/raft_front/raft_front.h"

namespace plumbline::discovery {

// The machine refuses the commands of the map, so plumbctl can change members here, but no record.
class NodeStore final : public replica::Store {
 public:
  NodeStore(World& world, World* tls_world, std::string api_key)
      : world_(world),
        tls_world_(tls_world == nullptr ? world : *tls_world),
        api_key_(std::move(api_key)) {}

  Traits traits() override { return {.name = "discovery", .speaks_http = true}; }

  replica::MakeMachine machines() override {
    return [live = live_] { return std::make_unique<etcd::MemoryMachine>(live); };
  }

  void attach(replica::Replica& replica) override {
    services_.emplace(*this, *replica.group(replica.options().group));
    services_->front.attach(replica);
  }

  Bytes encode_read(Bytes&&) const override { return etcd::encode({etcd::Method::kMapRead, {}}); }

  void serve_http(replica::HttpClient client) override { client.hand_to(services_->front); }

 private:
  struct Services {
    Services(const NodeStore& store, replica::Group& group)
        : front(store.world_, group),
          executor(store.world_, group, front.grpc(), {}),
          leader_check(store.world_, group, front.grpc()),
          cluster(store.world_, group, executor, front.grpc(), store.members_),
          table(store.world_, executor),
          service(store.world_, store.tls_world_, table, store.api_key_, &front.http()) {
      front.check_forwarding(executor);
    }

    plumbline::service::RaftFront front;
    etcd::Executor executor;
    etcd::LeaderCheck leader_check;
    etcd::Cluster cluster;
    Table table;
    Service service;
  };

  World& world_;
  World& tls_world_;
  const std::string api_key_;
  const etcd::MemberOptions members_ = {};
  std::shared_ptr<etcd::LiveState> live_ = std::make_shared<etcd::LiveState>(world_.clock);
  std::optional<Services> services_;
};

std::unique_ptr<replica::Replica> make_node(World& world, replica::ReplicaOptions options,
                                            std::string api_key, World* tls_world) {
  auto store = std::make_unique<NodeStore>(world, tls_world, std::move(api_key));
  return std::make_unique<replica::StoreNode<NodeStore>>(world, std::move(store),
                                                         std::vector{std::move(options)});
}

}  // namespace plumbline::discovery
