#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "nodes/base/json/json.h"
#include "scenarios/cluster/cluster.h"
#include "scenarios/stores/ring/node_status.h"
#include "scenarios/stores/ring/workloads.h"
#include "scenarios/workload/client_loop.h"

namespace plumbline::scenarios {
namespace {

// After the last fault, clients and operators go on for a while.
constexpr Duration kFirstLook = milliseconds(3500);
constexpr Duration kLookAgain = milliseconds(500);
constexpr Duration kLastLookBeforeEnd = seconds(2);
// Tombstones must be gone in the end if the time without faults is this many TTLs.
constexpr std::int64_t kTtlsUntilRemoved = 10;

// When the faults are over, lists the copies on all nodes until they agree or the time is up, and
// records the last lists for the checker of convergence. It does not end while the ring is
// changing, a member is not whole, or tombstones are overdue. Nodes on which a fault stays are
// left out, and keep the tombstones of the others from being removed.
class CopiesClient final : public ClientLoop {
 public:
  explicit CopiesClient(ClientContext context) : ClientLoop(context) {}

 private:
  struct Copies {
    std::vector<NodeId> owners;
    std::map<NodeId, std::string> contents;
    bool has_value = false;

    bool agree() const {
      return contents.size() == owners.size() &&
             std::all_of(owners.begin(), owners.end(), [&](NodeId node) {
               return contents.contains(node) && contents.at(node) == contents.begin()->second;
             });
    }
  };

  void operate(Yield& /*yield*/, std::uint64_t /*n*/) override {}

  void end(Yield& yield) override {
    World& world = context_.world;
    const Scenario& scenario = context_.scenario;
    const Instant last = world.clock.now() + milliseconds(scenario.quiet_ms) - kLastLookBeforeEnd;
    const bool ttl_is_short =
        outside_.empty() &&
        scenario.option("tombstone_ttl_ms") * kTtlsUntilRemoved <= scenario.quiet_ms;
    for (Duration pause = kFirstLook;; pause = kLookAgain) {
      world.tasks.sleep_until(yield, world.clock.now() + pause);
      context_.slot.awaited = look(yield);
      if (!context_.slot.awaited.empty()) continue;
      const bool agree = std::all_of(keys_.begin(), keys_.end(),
                                     [](const auto& key) { return key.second.agree(); });
      if (agree ? !(ttl_is_short && has_tombstones_) : world.clock.now() >= last) break;
      context_.slot.awaited = agree ? "the removal of tombstones" : "equal copies";
    }
    for (const auto& [key, copies] : keys_) record(key, copies);
  }

  // Returns what it must wait for. Empty: all members have answered, and are at rest.
  std::string look(Yield& yield) {
    keys_.clear();
    has_tombstones_ = false;
    std::map<NodeId, RingStatus> answers;
    for (const Server& server : ring_servers(context_.scenario, context_.servers)) {
      if (outside_.contains(server.node)) continue;
      const http1::Headers headers = ring_headers(context_.scenario);
      http1::Client client(context_.world, server.address);
      const auto status = ask_ring_status(yield, context_.world, client, headers);
      if (!status) continue;
      const http1::Reply list =
          client.call(yield, {.method = "GET", .path = "/copies", .headers = headers},
                      context_.world.clock.now() + seconds(1));
      const std::string name = name_of(server.node);
      if (!status->stable) return "the end of a change of members at " + name;
      if (!status->whole || list.status != 200) return name + " to be whole and list its copies";
      answers[server.node] = *status;
      const std::uint64_t pairs = add_copies(server.node, list.body);
      // All owners might leave the same copy out of their lists.
      if (status->pairs != pairs)
        return name + " to count the " + std::to_string(pairs) + " pairs that it lists";
    }
    for (const auto& [node, status] : answers) {
      for (const auto& [member, state] : status.members) {
        if (outside_.contains(member)) continue;
        if (!answers.contains(member) || answers.at(member).epoch != status.epoch)
          return name_of(member) + " to reach the epoch of " + name_of(node);
      }
    }
    // Each node removes tombstones when it has the reports of all. A node that is now away may have
    // reported to only some of them, and a key without a row is as deleted as one with a tombstone.
    if (!outside_.empty())
      std::erase_if(keys_, [](const auto& key) { return !key.second.has_value; });
    return answers.empty() ? "the status of any node" : "";
  }

  // Returns how many of the lines are no tombstones.
  std::uint64_t add_copies(NodeId node, BytesView lines) {
    std::uint64_t pairs = 0;
    for (std::size_t end = 0; (end = lines.find('\n')) != BytesView::npos;
         lines.remove_prefix(end + 1)) {
      const auto copy = parse_json_text(std::string(lines.substr(0, end)));
      if (!copy.contains("owners")) continue;
      Copies& copies = keys_[copy.value("key", "")];
      copies.owners.clear();
      for (const auto& owner : copy["owners"])
        copies.owners.emplace_back(owner.get<std::uint32_t>());
      std::erase_if(copies.owners, [&](NodeId owner) { return outside_.contains(owner); });
      copies.contents[node] = copy.value("digest", "");
      has_tombstones_ = has_tombstones_ || copy.value("deleted", false);
      copies.has_value = copies.has_value || !copy.value("deleted", false);
      pairs += copy.value("deleted", false) ? 0 : 1;
    }
    return pairs;
  }

  void record(const std::string& key, const Copies& copies) {
    using List = checker::Value::List;
    List owners;
    List contents;
    for (const NodeId owner : copies.owners) owners.emplace_back(name_of(owner));
    for (const auto& [node, content] : copies.contents)
      contents.emplace_back(List{name_of(node), content});
    const std::size_t index =
        context_.recorder.invoked(context_.slot.id, checker::Function::kState, key, {});
    context_.recorder.answered(index, checker::Outcome::kOk,
                               List(1, List{"copies", owners, contents}));
  }

  const std::set<NodeId> outside_ = nodes_with_staying_faults(context_.scenario);
  std::map<std::string, Copies> keys_;
  bool has_tombstones_ = false;
};

}  // namespace

std::unique_ptr<Node> make_copies_client(ClientContext context) {
  return std::make_unique<CopiesClient>(context);
}

}  // namespace plumbline::scenarios
