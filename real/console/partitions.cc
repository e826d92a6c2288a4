#include "real/console/partitions.h"

#include <algorithm>

#include "nodes/partition/census.h"
#include "nodes/partition/placement/policy.h"
#include "nodes/service/raft_front/raft_front.h"
#include "real/browse/plain_stores.h"
#include "real/console/routes.h"

namespace plumbline::console {
namespace {

constexpr std::size_t kShownKeyBytes = 64;

browse::Object describe_range(const partition::Census::Range& range,
                              const std::set<NodeId>& silent) {
  const mkv::Partition& one = range.partition;
  browse::List replicas;
  for (const mkv::Node& node : one.nodes()) {
    const bool is_lost = std::count(one.missing().begin(), one.missing().end(), node.number()) != 0;
    const char* const running = node.number() == one.leader() ? "leader" : "follower";
    const char* const kept = silent.contains(NodeId(node.number())) ? "no answer" : running;
    replicas.add(
        browse::Object().number("node", node.number()).text("state", is_lost ? "lost" : kept));
  }
  browse::Object object;
  if (one.leader() != 0) object.number("bytes", range.bytes);
  return object.number("id", one.id())
      .bytes("start", one.start().substr(0, kShownKeyBytes))
      .bytes("end", one.end().substr(0, kShownKeyBytes))
      .text("policy", placement::guarantee_of(one.policy()).name)
      .text("change", one.change())
      .json("replicas", replicas.finish());
}

}  // namespace

std::unique_ptr<partition::Node> make_partitions(World& world, replica::ReplicaOptions replica,
                                                 const partition::Options& store,
                                                 const Options& options) {
  auto node = std::make_unique<partition::Node>(world, std::move(replica), store);
  Site site = site_of(world, *node);
  site.plain_store = browse::store_of(world, *node);
  site.describe_cluster = [&own = *node, describe_members = site.describe_cluster](Yield& yield) {
    const partition::Census census = own.take_census(yield);
    browse::List partitions;
    for (const partition::Census::Range& range : census.ranges) {
      if (range.partition.id() != 0) partitions.add(describe_range(range, census.silent));
    }
    return browse::Object(describe_members(yield).json("partitions", partitions.finish()));
  };
  service::Front& front = *service::front_of(*node);
  front.exempt_from_origins(kPagePath);
  serve_site(front.http(), world, site, options);
  return node;
}

}  // namespace plumbline::console
