#include "nodes/replica/store.h"

#include <gtest/gtest.h>

#include <type_traits>

#include "nodes/controller/node.h"
#include "nodes/etcd/node.h"
#include "nodes/map/node.h"
#include "nodes/partition/node.h"
#include "nodes/ring/discovery/node.h"
#include "scenarios/stores/raft/replica_system.h"
#include "tests/nodes/replica/cluster.h"

namespace plumbline::replica::test {
namespace {

// What programs for release 0.2.0 may do with the node of a store.
static_assert(std::is_convertible_v<etcd::Node*, Replica*> &&
              std::is_convertible_v<controller::Node*, Replica*> &&
              std::is_convertible_v<partition::Node*, Replica*>);
static_assert(std::is_invocable_r_v<std::unique_ptr<Replica>, decltype(discovery::make_node),
                                    World&, ReplicaOptions, std::string, World*>);
static_assert(std::is_constructible_v<scenarios::MakeReplica,
                                      std::unique_ptr<Replica> (*)(World&, ReplicaOptions)>);
static_assert(std::is_constructible_v<etcd::Node, World&, ReplicaOptions> &&
              std::is_constructible_v<controller::Node, World&, ReplicaOptions> &&
              std::is_constructible_v<partition::Node, World&, ReplicaOptions, partition::Options>);

// A map that asks for a token, and records some calls.
class GuardedMap final : public Store {
 public:
  GuardedMap(World& /*world*/, std::vector<std::string>& calls) : calls_(calls) {}
  ~GuardedMap() override { calls_.push_back("leave " + replica_->options().store); }

  Traits traits() override {
    return {.name = "guarded", .checks_rights = true, .speaks_http = true};
  }
  MakeMachine machines() override { return make_map; }
  void attach(Replica& replica) override {
    replica_ = &replica;
    calls_.emplace_back("attach");
  }
  Result<Bytes> authorize(const Stream&, BytesView token, Subject) override {
    if (token == "secret") return Bytes();
    return Error{Errc::kInvalid, "no token"};
  }
  void serve_http(HttpClient client) override { calls_.push_back(client.received); }

 private:
  std::vector<std::string>& calls_;
  Replica* replica_ = nullptr;
};

TEST(StoreNode, StoreServesClientsAfterAttachAndEndsBeforeItsReplica) {
  std::vector<std::string> calls;
  Cluster cluster({.nodes = 1, .make = [&](World& world, std::vector<ReplicaOptions> groups) {
                     return std::make_unique<StoreNode<GuardedMap>>(world, std::move(groups),
                                                                    calls);
                   }});
  const NodeId node = cluster.elect();
  wire::ClientRequest put = put_request("k", "v");
  EXPECT_EQ(cluster.ask(node, put).detail(), "no token");
  put.set_token("secret");
  EXPECT_EQ(cluster.ask(node, put).result(), wire::ClientReply::OK);
  cluster.send(node, "GET ");
  cluster.simulation.kill(node);
  EXPECT_EQ(calls, (std::vector<std::string>{"attach", "GET ", "leave guarded"}));
}

TEST(StoreNode, MapKeepsTheCallbacksOfItsOptions) {
  Cluster cluster({.nodes = 1, .make = [](World& world, std::vector<ReplicaOptions> groups) {
                     groups.front().encode_command = [](Command command) {
                       command.key = "own/" + command.key;
                       return encode(std::move(command));
                     };
                     return std::make_unique<map::Node>(world, groups);
                   }});
  const NodeId node = cluster.elect();
  cluster.ask(node, put_request("k", "v"));
  EXPECT_EQ(cluster.replica(node).machine().get("own/k"), "v");
}

}  // namespace
}  // namespace plumbline::replica::test
