#include "scenarios/stores/ring/ring_operator.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "scenarios/stores/ring/node_status.h"

namespace plumbline::scenarios {
namespace {

constexpr Duration kLookEvery = milliseconds(500);
constexpr std::ptrdiff_t kMembersMin = 2;  // fewer would not survive the loss of a disk

class RingOperator final : public GroupObserver {
 public:
  RingOperator(World& world, const std::vector<Server>& servers)
      : world_(world), servers_(servers) {}

  void attach(Cluster& cluster, const Scenario& scenario) override {
    cluster_ = &cluster;
    scenario_ = &scenario;
    for (const Server& server : ring_servers(scenario, servers_)) {
      nodes_[server.node].in_service = server.node.value <= scenario.cluster.nodes.low;
      world_.tasks.spawn("ring.operator", [this, &server](Yield& yield) { watch(yield, server); });
    }
  }

  bool can(FaultKind kind) const override { return changes_ring(kind, *scenario_); }
  bool is_in_service(NodeId node) const override {
    return !nodes_.contains(node) || nodes_.at(node).in_service;
  }
  void note_wiped(NodeId node) override {
    if (!nodes_.contains(node)) return;
    Watched& watched = nodes_[node];
    ++watched.disk;
    watched.status = {};
    if (watched.in_service) refilling_.insert(node);
  }

  bool has_recovered() const override { return newest_.stable && all_are_whole(); }
  std::string describe() const override {
    std::string text;
    for (const auto& [node, watched] : nodes_) {
      text += name_of(node) + " has epoch " + std::to_string(watched.status.epoch) +
              (watched.status.stable ? "" : ", not stable") +
              (watched.status.whole ? "\n" : ", not whole\n");
    }
    return text;
  }

  // Nodes of the discovery are listed as learners, so that no fault takes them for spares.
  Members members() const override {
    Members members{.settled = newest_.epoch != 0, .changing = !refilling_.empty()};
    for (const Server& server : servers_) {
      if (state_of(server.node) == "member") {
        members.voters.push_back(server.node);
      } else if (!may_retire(server.node)) {
        members.learners.push_back(server.node);
      }
    }
    return members;
  }

  void ask(const MemberWish& wish, WishDone done) override {
    if (wish.kind == MemberWish::Kind::kRemove) leavers_.insert(wish.node);
    if (wish.replaces && wish.replaces != wish.node && !state_of(wish.node).empty()) {
      leavers_.insert(*wish.replaces);
    }
    done(WishFate::kUnknown);
  }
  void ask_to_lead(NodeId /*node*/, WishDone done) override { done(WishFate::kRefused); }

  void renew(NodeId node) override {
    leavers_.erase(node);
    nodes_[node].in_service = true;
  }

  bool retire(NodeId node) override {
    if (!may_retire(node)) return false;
    nodes_[node].in_service = false;
    refilling_.erase(node);
    cluster_->kill(node);
    cluster_->wipe(node);
    return true;
  }

  void insert_other_disk(NodeId /*node*/) override {}
  void insert_own_disk(NodeId /*node*/) override {}

 private:
  struct Watched {
    bool in_service = false;
    std::uint64_t disk = 0;  // counts its wipes
    RingStatus status;       // the last of this disk
  };

  std::string state_of(NodeId node) const {
    return newest_.members.contains(node) ? newest_.members.at(node) : "";
  }

  // A node that has not joined yet will do so.
  bool may_retire(NodeId node) const {
    if (!nodes_.contains(node) || newest_.members.contains(node)) return false;
    return !nodes_.at(node).in_service || nodes_.at(node).status.joined;
  }

  bool all_are_whole() const {
    return std::all_of(nodes_.begin(), nodes_.end(), [](const auto& one) {
      return !one.second.in_service || one.second.status.whole;
    });
  }

  void watch(Yield& yield, const Server& server) {
    Watched& watched = nodes_[server.node];
    http1::Client client(world_, server.address);
    // The nodes are asked in turn, so that a new epoch is seen soon.
    for (Duration pause = kLookEvery * server.node.value / std::ssize(servers_);;
         pause = kLookEvery) {
      world_.tasks.sleep_until(yield, world_.clock.now() + pause);
      const std::uint64_t disk = watched.disk;
      const auto status = watched.in_service
                              ? ask_ring_status(yield, world_, client, ring_headers(*scenario_))
                              : std::nullopt;
      if (!status || disk != watched.disk) continue;
      watched.status = *status;
      if (status->whole) refilling_.erase(server.node);
      if (status->epoch < newest_.epoch) continue;
      newest_ = *status;
      remove_one(yield, client);
    }
  }

  void remove_one(Yield& yield, http1::Client& client) {
    const auto staying = std::count_if(newest_.members.begin(), newest_.members.end(),
                                       [](const auto& one) { return one.second != "leaving"; });
    for (const NodeId node : std::exchange(leavers_, {})) {
      if (staying <= kMembersMin || state_of(node).empty() || state_of(node) == "leaving") continue;
      const http1::Request request{.method = "DELETE",
                                   .path = "/members/" + std::to_string(node.value),
                                   .query = "force=true&epoch=" + std::to_string(newest_.epoch),
                                   .headers = ring_headers(*scenario_)};
      client.call(yield, request, world_.clock.now() + seconds(1));
      return;
    }
  }

  World& world_;
  const std::vector<Server>& servers_;
  Cluster* cluster_ = nullptr;
  const Scenario* scenario_ = nullptr;
  std::map<NodeId, Watched> nodes_;
  RingStatus newest_;
  std::set<NodeId> refilling_;  // have lost a disk
  std::set<NodeId> leavers_;    // a fault asks again until it sees the result
};

}  // namespace

std::unique_ptr<GroupObserver> make_ring_operator(World& world,
                                                  const std::vector<Server>& servers) {
  return std::make_unique<RingOperator>(world, servers);
}

bool changes_ring(FaultKind kind, const Scenario& scenario) {
  using enum FaultKind;
  return scenario.option("discovery") > 0 && (kind == kAddMember || kind == kRemoveMember ||
                                              kind == kReplaceMember || kind == kWipeAndRejoin);
}

}  // namespace plumbline::scenarios
