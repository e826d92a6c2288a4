#include "scenarios/subjects/maelstrom/router.h"

#include "reports/text.h"
#include "scenarios/subjects/maelstrom/services.h"
#include "sim/linux/inputs/secrets.h"
#include "sim/trace/trace_details.h"

namespace plumbline::programs {
namespace {

constexpr std::uint32_t kFirstService = 2'001;
constexpr std::size_t kShownBodyMax = 400;
// As under Maelstrom, the latency of the network does not apply to clients.
constexpr Duration kClientDelay = microseconds(50);

bool is_service(NodeId id) { return id.value >= kFirstService; }

// The kind of a MessageLabel must outlive the simulation.
const char* kind_of(const Message& message) {
  static std::set<std::string> kinds;
  const std::string type = label_of(text_in(message.body, "type"));
  return type.empty() ? "message" : kinds.insert(type).first->c_str();
}

// "(key 1, value 7, msg_id 3)". The ids come last, because an arrow shows only the beginning.
std::string describe_body(const Json& body) {
  std::string fields;
  std::string ids;
  for (const auto& [name, value] : body.items()) {
    if (name == "type") continue;
    (name == "msg_id" || name == "in_reply_to" ? ids : fields) +=
        ", " + name + " " + text_of(value);
  }
  fields += ids;
  return fields.empty()
             ? ""
             : "(" + reports::shortened(inputs::masked(fields.substr(2)), kShownBodyMax) + ")";
}

}  // namespace

bool is_client(NodeId id) {
  return id.value >= scenarios::SimCluster::kFirstClient && !is_service(id);
}

Router::Router(scenarios::SimCluster& cluster) : simulation_(cluster.simulation()) {
  const network::LinkSettings direct{.delay_min = kClientDelay, .delay_max = kClientDelay};
  for (const NodeId id : simulation_.nodes()) {
    ids_[simulation_.name(id)] = id;
    if (!is_client(id)) continue;
    for (const NodeId node : cluster.nodes()) {
      simulation_.set_link_settings(id, node, direct);
      simulation_.set_link_settings(node, id, direct);
    }
  }
  std::uint32_t next = kFirstService;
  for (const std::string_view name : kServices) ids_.emplace(name, NodeId(next++));
}

bool Router::send(World& sender, const Message& message) {
  const auto found = ids_.find(message.dest);
  if (found == ids_.end()) return false;
  const NodeId to = found->second;
  // A service starts at its first use, so that reports have no empty lanes.
  if (is_service(to) && !started_services_.contains(to)) {
    simulation_.schedule(simulation_.now(), [this, to, found] { start_service(to, found->first); });
    sender.tasks.call_at(sender.clock.now() + microseconds(1),
                         [this, &sender, message] { send(sender, message); });
    return true;
  }
  if (!is_client(to) && !is_client(sender.self))
    ++counts_[is_service(to) || is_service(sender.self) ? "with services" : "between nodes"];
  if (sim::TraceDetails* const details = simulation_.trace().details())
    details->remarks[simulation_.trace().total()] = describe_body(message.body);
  // A msg_id would be a bad part of the label: it shifts when shrinking removes an operation.
  sender.transport.send(to, {kind_of(message)}, line_of(message));
  return true;
}

void Router::start_service(NodeId id, const std::string& name) {
  if (!started_services_.insert(id).second) return;
  simulation_.add_node(id, name, [this, name](World& world) {
    auto requests = std::map<NodeId, std::uint64_t>();
    world.transport.set_receiver([this, &world, requests, service = make_service(name)](
                                     NodeId from, BytesView line) mutable {
      const Message request = parse_message(line);
      if (is_service(from)) return;  // a wrong `src` must not make services answer each other
      const Key key = Key("service.chance").with(from).with(requests[from]++).counted();
      send(world, reply_to(request, service(request, world.random.bits(key))));
    });
    return std::make_unique<Node>();
  });
  simulation_.start(id);
}

}  // namespace plumbline::programs
