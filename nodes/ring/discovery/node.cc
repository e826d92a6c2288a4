#include "nodes/ring/discovery/node.h"

#include <utility>

#include "nodes/etcd/members/cluster.h"
#include "nodes/etcd/state/memory_machine.h"
#include "nodes/ring/discovery/service.h"

namespace plumbline::discovery {
namespace {

class DiscoveryNode final : public replica::Replica {
 public:
  DiscoveryNode(World& world, replica::ReplicaOptions options, std::string api_key,
                World& tls_world)
      : Replica(world, with_store(world, std::move(options), this)),
        grpc_(world),
        executor_(world, *group(this->options().group), grpc_, {}),
        cluster_(world, *group(this->options().group), executor_, grpc_, members_),
        table_(world, executor_),
        service_(world, tls_world, table_, std::move(api_key)) {}

 private:
  // Clients are served when the log is recovered, long after the constructor. The machine refuses
  // the commands of the map, so plumbctl can change members here, but no record.
  static replica::ReplicaOptions with_store(World& world, replica::ReplicaOptions options,
                                            DiscoveryNode* node) {
    options.store = "discovery";
    options.make_machine = [live = std::make_shared<etcd::LiveState>(world.clock)] {
      return std::make_unique<etcd::MemoryMachine>(live);
    };
    options.encode_read = [](const Bytes&) { return etcd::encode({etcd::Method::kMapRead, {}}); };
    options.serve_http = [node](std::unique_ptr<Stream> stream, Bytes received,
                                http1::Server::Place place) {
      if (received == "PRI ") {
        node->grpc_.serve(std::move(stream), std::move(received), std::move(place));
      } else {
        node->service_.http().serve(std::move(stream), std::move(received), std::move(place));
      }
    };
    return options;
  }

  http2::Server grpc_;  // for commands that other members forward
  const etcd::MemberOptions members_ = {};
  etcd::Executor executor_;
  etcd::Cluster cluster_;
  Table table_;
  Service service_;
};

}  // namespace

std::unique_ptr<replica::Replica> make_node(World& world, replica::ReplicaOptions options,
                                            std::string api_key, World* tls_world) {
  return std::make_unique<DiscoveryNode>(world, std::move(options), std::move(api_key),
                                         tls_world == nullptr ? world : *tls_world);
}

}  // namespace plumbline::discovery
