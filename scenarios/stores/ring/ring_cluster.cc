#include "scenarios/stores/ring/ring_cluster.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "nodes/ring/membership.h"
#include "scenarios/stores/ring/node_status.h"
#include "scenarios/stores/ring/ring_operator.h"
#include "scenarios/stores/ring/ring_system.h"

namespace plumbline::scenarios {
namespace {

constexpr NodeId kRingOperator{100};
constexpr int kProbesPerCheck = 4;

// The reference implementation: the members in the order of their first points after `position`.
std::vector<NodeId> owners_by_definition(const hash_ring::Record& record,
                                         const hash_ring::HashFunc& hash,
                                         const hash_ring::Position& position) {
  using Distance = std::pair<bool, hash_ring::Position>;  // true: only after the end of the ring
  std::set<std::pair<Distance, NodeId>> order;
  for (const auto& member :
       record.step == hash_ring::Step::kSwitched ? record.next : record.members) {
    Distance nearest{true, {INT64_MAX, INT64_MAX}};
    for (std::uint32_t i = 0; i < member.weight * record.settings.points; ++i) {
      const hash_ring::Position point = hash(member.name + "-" + std::to_string(i));
      nearest = std::min(nearest, Distance{point <= position, point});
    }
    order.insert({nearest, member.node});
  }
  std::vector<NodeId> owners;
  for (const auto& [distance, node] : order) {
    if (owners.size() < record.settings.copies) owners.push_back(node);
  }
  return owners;
}

// After a loss of power, such a disk lacks synced data, and the node is right to give up the rest.
bool has_lied(const SimCluster& cluster, NodeId node) {
  return std::ranges::any_of(cluster.fault_periods(), [&](const FaultPeriod& period) {
    return period.fault.kind == FaultKind::kDiskLies &&
           std::ranges::count(period.fault.nodes, node.value) > 0;
  });
}

// Each node is asked for other keys in each epoch.
std::optional<std::string> find_misplaced_key(const ring::Node& node) {
  const ring::Options& options = node.options();
  const hash_ring::Record& record = node.local().record();
  for (int i = 0; i < kProbesPerCheck; ++i) {
    const std::string key =
        options.self.name + "/" + std::to_string(record.epoch * kProbesPerCheck + i);
    const auto owners = owners_by_definition(record, options.hash, options.hash(key));
    if (node.local().plan_of(key).readers.nodes == owners) continue;
    return "names other owners for the key " + key + " than its members and weights give";
  }
  return std::nullopt;
}

}  // namespace

RingCluster::RingCluster(const System& system, const Scenario& scenario, sim::Options options)
    : SimCluster(system, scenario, std::move(options)),
      audit_(*this,
             [this](const char* property, std::string text) { fail(property, std::move(text)); }) {
  const auto changes = [&](const Fault& fault) { return changes_ring(fault.kind, scenario); };
  if (std::none_of(scenario.faults.begin(), scenario.faults.end(), changes)) return;
  simulation().add_node(kRingOperator, "operator", [this](World& world) {
    std::unique_ptr<GroupObserver> made = make_ring_operator(world, servers());
    made->attach(*this, this->scenario());
    operator_ = made.get();
    return made;
  });
}

std::unique_ptr<Node> RingCluster::make_node(World& world) {
  const NodeId node = world.self;
  worlds_[node] = &world;
  if (has_memory_storage(node, scenario())) {
    may_refill_.insert(node);
    audit_.expect_loss(node);
  }
  // No invariant survives a disk that lies. Such a run is a control, which tests the checkers.
  const auto lies = std::ranges::count(scenario().faults, FaultKind::kDiskLies, &Fault::kind);
  const bool is_audited = lies == 0 && simulation().has_own_disk(node);
  return make_ring_node({world, scenario(), servers()}, is_audited ? &audit_ : nullptr);
}

void RingCluster::wind_down(NodeId node, UniqueFunction<void()> done) {
  auto* const running = dynamic_cast<ring::Node*>(simulation().node(node));
  if (scenario().option("deregisters") == 0 || running == nullptr) return done();
  worlds_.at(node)->tasks.spawn("stop", [running, done = std::move(done)](Yield& yield) mutable {
    if (running->local().stamp() != 0) running->deregister(yield);
    done();
  });
}

bool RingCluster::can(FaultKind kind) const {
  return SimCluster::can(kind) || kind == FaultKind::kSiblingDisk || changes_ring(kind, scenario());
}

void RingCluster::wipe(NodeId node) {
  empty_disk(node);
  audit_.expect_loss(node);
  may_refill_.insert(node);
  if (operator_ != nullptr) operator_->note_wiped(node);
}

// Damage is no reason to halt, because the other nodes repair it. Neither is a full disk, unless a
// damaged node has no space for its new folder.
bool RingCluster::may_halt(NodeId node, const std::string& reason) const {
  const bool is_for_space = ring_servers(scenario(), servers()).front().node <= node &&
                            reason.starts_with("cannot use its disk") &&
                            reason.find("no space") != std::string::npos;
  return !is_for_space && may_halt_for_disk(node, reason);
}

// The ring survives the loss of one disk at a time, and notices old copies from protocol 2 on.
bool RingCluster::can_afford(FaultKind kind, NodeId node) const {
  if (ring_node(node) == nullptr || !SimCluster::can_afford(kind, node)) return false;
  const ring::LocalKVRepo& own = ring_node(node)->local();
  return std::all_of(nodes().begin(), nodes().end(), [&](NodeId other) {
    if (ring_node(other) == nullptr) return true;
    const ring::LocalKVRepo& local = ring_node(other)->local();
    const bool is_witness = other == node || local.state().seen.contains(node);
    return local.is_trusted() && local.state().whole && local.stamp() == own.stamp() &&
           (is_witness || kind != FaultKind::kOldCopy);
  });
}

void RingCluster::disk_changed(NodeId node, FaultKind kind, bool /*undone*/) {
  if (kind == FaultKind::kSiblingDisk) return;
  if (kind != FaultKind::kMissingFile) audit_.expect_loss(node);
  may_refill_.insert(node);
  if (operator_ != nullptr) operator_->note_wiped(node);
}

// The other ring has the keys of the clients, with a value that none of them writes.
sim::DiskState RingCluster::sibling_disk(NodeId node, std::uint64_t seed) {
  sim::Simulation other({.seed = seed});
  World* own_world = nullptr;
  for (const NodeId one : nodes()) {
    other.add_node(one, name_of(one), [&](World& world) {
      if (world.self == node) own_world = &world;
      return SimCluster::make_node(world);
    });
  }
  for (const NodeId one : nodes()) {
    if (one == node || one.value <= scenario().cluster.nodes.low) other.start(one);
  }
  other.run_for(seconds(2));
  own_world->tasks.spawn("sibling", [&](Yield& yield) {
    auto& sibling = static_cast<ring::Node&>(*other.node(node));
    for (const ClientSlot& slot : clients()) {
      sibling.processor().add_or_update(yield, slot.key_prefix + std::to_string(slot.id), "-1");
    }
  });
  other.run_for(seconds(1));
  other.kill(node);
  return other.disk(node).copy();
}

void RingCluster::check_health(NodeId node, const ring::LocalKVRepo& local) {
  if (local.stamp() == 0) return;
  if (local.state().whole) {
    were_whole_.insert(node);
  } else if (were_whole_.contains(node) && !may_refill_.contains(node) && !disk_was_damaged(node) &&
             !has_lied(*this, node)) {
    fail("healthy-member-stays",
         name_of(node) + " gives up its data, although nothing has happened to its disk");
  }
}

void RingCluster::check_replacement(const ring::Node& joining) {
  const ring::Options& options = joining.options();
  const hash_ring::Record& record = joining.local().record();
  const auto before = records_.find(record.epoch - 1);
  if (before == records_.end() || find_member(before->second.wanted, options.self.node)) return;
  if (find_member(record.wanted, options.self.node) &&
      find_member(record.wanted, options.replaces)) {
    fail("changes-in-steps",
         options.self.name + " joins, but does not replace " + name_of(options.replaces));
  }
}

void RingCluster::fail(const char* property, std::string sentence) {
  if (violation_) return;
  violation_ = Violation{.property = property,
                         .sentence = std::move(sentence),
                         .at = now(),
                         .event = simulation().events()};
  simulation().abort_run(std::string("violation of ") + property);
}

bool RingCluster::is_in_service(NodeId node) {
  return node.value <= scenario().option("discovery") || SimCluster::is_in_service(node);
}

// check_health() demands a cause if a node is no longer whole.
bool RingCluster::is_healthy(NodeId node) const {
  if (ring_node(node) == nullptr || !SimCluster::is_healthy(node)) return false;
  if (were_whole_.contains(node) && !may_refill_.contains(node)) return true;
  const ring::LocalKVRepo& local = ring_node(node)->local();
  return local.stamp() != 0 && local.state().whole && local.is_trusted();
}

// Any members may own a key together. During a change, it needs its old and its new owners.
bool RingCluster::must_serve(const std::set<NodeId>& healthy) const {
  const std::int64_t copies = scenario().option("copies");
  const std::int64_t quorum =
      std::max(scenario().option("read_quorum"), scenario().option("write_quorum"));
  const auto has_quorums = [&](const std::vector<hash_ring::Member>& members) {
    const std::int64_t all = std::ssize(members);
    const std::int64_t missing = std::ranges::count_if(
        members, [&](const hash_ring::Member& one) { return !healthy.contains(one.node); });
    return all == 0 || (all < copies ? 2 * missing < all : copies - missing >= quorum);
  };
  return std::ranges::all_of(healthy, [&](NodeId node) {
    const hash_ring::Record& record = ring_node(node)->local().record();
    return has_quorums(record.members) && has_quorums(record.next);
  });
}

bool RingCluster::may_start(NodeId node) const {
  if (operator_ != nullptr) return operator_->is_in_service(node);
  return node.value <= scenario().cluster.nodes.low;
}

const ring::Node* RingCluster::ring_node(NodeId node) const {
  if (node.value > nodes().size()) return nullptr;
  return dynamic_cast<const ring::Node*>(simulation().node(node));
}

void RingCluster::after_event(NodeId node) {
  const ring::Node* const running = ring_node(node);
  const Instant next = running == nullptr ? Instant::never() : running->membership().next_fetch();
  if (auto& known = fetches_[node]; known.empty() || known.rbegin()->second != next)
    known[now()] = next;
  if (running == nullptr || violation_ || !simulation().has_own_disk(node)) return;
  check_health(node, running->local());
  const hash_ring::Record& record = running->local().record();
  if (std::exchange(checked_epochs_[node], record.epoch) == record.epoch || record.epoch == 0)
    return;
  hash_ring::Record& first = records_.try_emplace(record.epoch, record).first->second;
  // A node may lose its disk with an identity that it has drawn and not yet sent.
  first.identity = record.identity;
  check_replacement(*running);
  const std::optional<std::string> wrong =
      first == record ? find_misplaced_key(*running) : "has another record than other nodes";
  if (!wrong) return;
  fail("same-owners",
       "in epoch " + std::to_string(record.epoch) + ", " + name_of(node) + " " + *wrong);
}

// The node also asks at intervals, so no client would notice a push without effect.
void RingCluster::at_end() {
  for (const sim::Request& one : simulation().ledger().requests()) {
    if (one.form != "POST /updateMe" || one.answer != marks::Answer::kServed) continue;
    const std::map<TrueTime, Instant>& known = fetches_[one.server];
    if (known.lower_bound(one.began) == known.upper_bound(one.ended)) {
      fail("work-is-done", name_of(one.server) + " answers POST /updateMe at " +
                               seconds_text(one.ended) + ", but does not ask its discovery sooner");
    }
  }
}

std::string RingCluster::status_of(NodeId node) const {
  const ring::Node* const running = ring_node(node);
  if (running == nullptr) return "discovery";
  return std::string(running->local().state().whole ? "serving" : "filling") + ", epoch " +
         std::to_string(running->metrics().epoch);
}

std::string RingCluster::describe(NodeId node) const {
  const ring::Node* const running = ring_node(node);
  if (running == nullptr) return "discovery";
  const ring::State& state = running->local().state();
  const ring::Metrics metrics = running->metrics();
  return "epoch " + std::to_string(metrics.epoch) + ", " + name_of(state.view.record.step) + ", " +
         std::to_string(state.view.record.nodes().size()) + " members, " +
         (state.whole ? "" : "filling, ") + std::to_string(metrics.pairs) + " pairs, " +
         std::to_string(metrics.tombstones) + " tombstones";
}

std::set<NodeId> RingCluster::with_spares(std::set<NodeId> outside) const {
  for (const NodeId node : nodes()) {
    if (!may_start(node)) outside.insert(node);
  }
  return outside;
}

bool RingCluster::has_recovered(const std::set<NodeId>& outside) const {
  return SimCluster::has_recovered(with_spares(outside));
}

std::vector<Stall> RingCluster::stalls(const std::set<NodeId>& outside) const {
  return SimCluster::stalls(with_spares(outside));
}

}  // namespace plumbline::scenarios
