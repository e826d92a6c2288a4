#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "network/http2/server.h"
#include "tests/nodes/partition/store.h"

namespace plumbline::partition {
namespace {

using Answers = std::map<NodeId, mkv::Response>;

// Answers each get with what the test has put into `answers`.
class ScriptedNode final : public replica::Replica {
 public:
  ScriptedNode(World& world, replica::ReplicaOptions options, const Answers& answers)
      : Replica(world, with_grpc(std::move(options), this)), grpc_(world) {
    grpc_.add("/mkv.DataPlane/Get",
              [&answers, self = world.self](Yield& yield, http2::ServerCall call) {
                call.write(yield, answers.at(self).SerializeAsString());
                return http2::GrpcStatus();
              });
  }

 private:
  static replica::ReplicaOptions with_grpc(replica::ReplicaOptions options, ScriptedNode* node) {
    options.serve_http = [node](auto... client) { node->grpc_.serve(std::move(client)...); };
    return options;
  }

  http2::Server grpc_;
};

// A node with a full disk may never learn that its partition has moved.
TEST(PartitionClient, LeavesTwoNodesThatListEachOtherAsReplicas) {
  Answers answers;
  replica::test::Cluster cluster(
      {.make = [&](World& world, std::vector<replica::ReplicaOptions> groups) {
        return std::make_unique<ScriptedNode>(world, std::move(groups.front()), answers);
      }});
  const auto refusal_with = [&](const std::vector<std::uint32_t>& replicas) {
    mkv::Response response;
    response.set_status(mkv::BAD_NODE);
    response.mutable_partition()->set_id(1);
    for (const std::uint32_t number : replicas) {
      mkv::Node& node = *response.mutable_partition()->add_nodes();
      node.set_number(number);
      node.set_address(text_of(cluster.server(NodeId(number)).address));
    }
    return response;
  };
  answers[NodeId(1)] = refusal_with({2, 3});
  answers[NodeId(2)] = refusal_with({1, 3});
  answers[NodeId(3)].set_value("found");
  cluster.elect();
  Outcome outcome;
  cluster.run_client([&](Yield& yield, World& world) {
    Client client(world, {.servers = {cluster.server(NodeId(1)).address}});
    outcome = client.get(yield, "key", world.clock.now() + seconds(3));
  });
  EXPECT_EQ(outcome.response.value(), "found") << outcome.detail;
}

}  // namespace
}  // namespace plumbline::partition
