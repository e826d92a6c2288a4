#include "real/console/nodes.h"

#include <utility>

#include "nodes/service/raft_front/raft_front.h"
#include "real/browse/plain_stores.h"
#include "real/browse/routes.h"
#include "real/browse/stores.h"
#include "real/console/routes.h"

namespace plumbline::console {
namespace {

template <class StoreNode>
std::unique_ptr<StoreNode> with_routes(World& world, std::unique_ptr<StoreNode> node,
                                       const Options& options) {
  Site site = site_of(world, *node);
  site.store = browse::store_of(world, *node);
  serve_site(node->http(), world, site, options);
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
  const bool has_console = options.mode != Mode::kOff;
  // A program that is built on plumbd's process may serve HTTP itself.
  if (!has_console && groups.front().serve_http) return std::make_unique<map::Node>(world, groups);
  const access::OriginPolicy origins{access::Pages::kOwn, groups.front().client_address.host,
                                     options.origins};
  auto node = std::make_unique<map::Node>(world, groups, service::FrontOptions{.origins = origins});
  Site site = site_of(world, *node);
  site.plain_store = browse::store_of_map(world, *node->group(node->options().group));
  serve_site(service::front_of(*node)->http(), world, site, options);
  return node;
}

}  // namespace plumbline::console
