#include "real/console/nodes.h"

#include <utility>

#include "real/browse/routes.h"
#include "real/browse/stores.h"
#include "real/console/routes.h"

namespace plumbline::console {
namespace {

template <class StoreNode>
std::unique_ptr<StoreNode> with_routes(World& world, std::unique_ptr<StoreNode> node,
                                       const Options& options) {
  const std::shared_ptr<browse::Store> store = browse::store_of(world, *node);
  browse::add_routes(browse::mount_for_plumbctl(node->http()), world, store);
  if (options.mode != Mode::kOff) add_console(node->http(), world, *node, store, options);
  return node;
}

}  // namespace

std::unique_ptr<controller::Node> make_controller(World& world, replica::ReplicaOptions replica,
                                                  controller::Options controller,
                                                  const Options& options) {
  auto node = std::make_unique<controller::Node>(world, std::move(replica), std::move(controller));
  return with_routes(world, std::move(node), options);
}

std::unique_ptr<etcd::Node> make_mvcc(World& world, replica::ReplicaOptions replica,
                                      const etcd::Options& store, const Options& options) {
  auto node = std::make_unique<etcd::Node>(world, std::move(replica), store);
  return with_routes(world, std::move(node), options);
}

std::unique_ptr<map::Node> make_map(World& world, std::vector<replica::ReplicaOptions> groups,
                                    const Options& options) {
  if (options.mode == Mode::kOff) return std::make_unique<map::Node>(world, groups);
  const auto server = std::make_shared<http1::Server>(world);
  groups.front().serve_http = [server](auto... client) { server->serve(std::move(client)...); };
  auto node = std::make_unique<map::Node>(world, groups);
  add_console(*server, world, *node, nullptr, options);
  return node;
}

}  // namespace plumbline::console
