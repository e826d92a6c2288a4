#include "real/console/ring.h"

#include <algorithm>

#include "nodes/ring/http/routes.h"
#include "real/browse/plain_stores.h"
#include "real/console/logbook.h"
#include "real/console/routes.h"

namespace plumbline::console {
namespace {

// A ring may have 256,000 ranges, so the page gets the owners at evenly spaced positions.
constexpr std::uint64_t kArcs = 360;

Bytes numbers_of(const std::vector<NodeId>& nodes) {
  Bytes text;
  for (const NodeId node : nodes) text += (text.empty() ? "" : ",") + std::to_string(node.value);
  return "[" + text + "]";
}

// The owners after the change that is in progress.
const quorum::Owners& future_of(const quorum::Plan& plan, hash_ring::Step step) {
  return step == hash_ring::Step::kCopying && !plan.others.nodes.empty() ? plan.others
                                                                         : plan.readers;
}

Bytes describe_arcs(const ring::LocalKVRepo& local) {
  browse::List arcs;
  for (std::uint64_t i = 0; i < kArcs; ++i) {
    const auto position =
        static_cast<std::int64_t>(UINT64_MAX / kArcs * i + (std::uint64_t{1} << 63));
    const quorum::Plan& plan = local.layout().plan_of({position, 0});
    arcs.add(browse::Object()
                 .json("owners", numbers_of(plan.readers.nodes))
                 .flag("moves", !plan.others.nodes.empty()));
  }
  return arcs.finish();
}

// The parts of all keys that each node serves, and will serve, in millionths.
Bytes describe_shares(const ring::LocalKVRepo& local) {
  constexpr std::uint64_t kMillionth = UINT64_MAX / 1'000'000;
  const std::vector<hash_ring::Range>& ranges = local.layout().ranges();
  std::map<NodeId, std::pair<std::uint64_t, std::uint64_t>> widths;
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    const std::int64_t end = i + 1 < ranges.size() ? ranges[i + 1].begin.first : INT64_MAX;
    const auto width =
        static_cast<std::uint64_t>(end) - static_cast<std::uint64_t>(ranges[i].begin.first);
    for (const NodeId node : ranges[i].plan.readers.nodes) widths[node].first += width;
    for (const NodeId node : future_of(ranges[i].plan, local.record().step).nodes)
      widths[node].second += width;
  }
  browse::List shares;
  for (const auto& [node, width] : widths) {
    shares.add(browse::Object()
                   .number("node", node.value)
                   .number("now", width.first / kMillionth)
                   .number("later", width.second / kMillionth));
  }
  return shares.finish();
}

browse::Object describe_ring(ring::Node& node, Yield& yield) {
  browse::Object cluster;
  cluster.number("self", node.options().self.node.value).json("members", "[]");
  if (node.local().stamp() == 0) return cluster;
  const browse::Object ring = browse::Object()
                                  .json("status", ring::routes::get_status(yield, node, {}).body)
                                  .json("arcs", describe_arcs(node.local()))
                                  .json("shares", describe_shares(node.local()));
  return cluster.json("ring", ring.finish());
}

}  // namespace

void serve_ring(const RingNode& own, const Options& options) {
  World& world = own.meters.world();
  ring::Node& node = own.node;
  const Site site{.kind = "ring",
                  .address = own.address,
                  .plain_store = browse::store_of(world, node, own.api_key),
                  .describe_cluster = std::bind_front(describe_ring, std::ref(node))};
  own.front.exempt_from_origins(kPagePath);
  serve_site(own.front.http(), world, site, options);
  const auto complete = [&node](wire::News& news) {
    news.set_client_address(node.options().addresses.http);
    const ring::Digests& digests = node.local().digests();
    if (node.local().stamp() != 0 && digests.is_complete()) news.set_pairs(digests.totals().pairs);
  };
  options.logbook->start(
      {own.meters, own.front, [&node] { return node.local().record().nodes(); }, complete});
}

}  // namespace plumbline::console
