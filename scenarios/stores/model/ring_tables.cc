#include "scenarios/stores/model/ring_tables.h"

#include <map>
#include <set>
#include <tuple>

#include "nodes/ring/hash_ring/layout.h"

namespace plumbline::model {
namespace {

using RingLayouts = std::vector<hash_ring::Layout>;

NodeId ring_node(int index) { return NodeId(static_cast<std::uint32_t>(index) + 1); }

std::uint8_t ring_bits(const std::vector<NodeId>& nodes) {
  std::uint8_t bits = 0;
  for (const NodeId node : nodes) bits |= 1U << (node.value - 1);
  return bits;
}

std::set<NodeId> ring_nodes(int bits) {
  std::set<NodeId> nodes;
  for (int i = 0; i < RingTables::kNodes; ++i) {
    if ((bits >> i & 1) != 0) nodes.insert(ring_node(i));
  }
  return nodes;
}

RingLayouts ring_layouts() {
  std::vector<hash_ring::Member> members = {
      {NodeId(1), "n1"}, {NodeId(2), "n2"}, {NodeId(3), "n3"}};
  hash_ring::Record record = hash_ring::first_record(1, {.points = 1}, members);
  members.back() = {NodeId(4), "n4"};
  RingLayouts layouts;
  for (int epoch = 0; epoch < RingTables::kEpochs; ++epoch) {
    if (epoch > 0) record = epoch == 1 ? with_wanted(record, members) : with_next_step(record);
    layouts.emplace_back(record, hash_ring::position_of);
  }
  return layouts;
}

// Finds all states of operations. All clocks stand still, so only the protocol orders versions.
class OperationWalk {
 public:
  OperationWalk(const RingLayouts& layouts, std::vector<RingTables::OperationState>& states)
      : layouts_(layouts), states_(states) {}

  void run() {
    for (int slot = 0; slot <= RingTables::kWriters; ++slot) {
      const bool writes = slot < RingTables::kWriters;
      Found first{writes ? quorum::Operation(Bytes()) : quorum::Operation("key", merger_), slot, 0};
      first.operation.follow(layouts_[0].plan_of({}));
      id_of(first);
    }
    for (std::size_t id = 0; id < found_.size(); ++id) expand(id);
  }

 private:
  struct Found {
    quorum::Operation operation;
    int slot;
    int epoch;
  };

  static quorum::Copy copy_of(int version) {
    if (version == 0) return {};
    const auto counter = static_cast<std::uint64_t>(version - 1) / RingTables::kWriters + 1;
    return {{.counter = counter, .node = ring_node((version - 1) % RingTables::kWriters)}, Bytes()};
  }

  RingTables::Id id_of(const Found& one) {
    const quorum::Version& version = one.operation.copy().version;
    const RingTables::OperationState state{
        one.operation.phase(), static_cast<std::uint8_t>(one.epoch),
        static_cast<std::uint8_t>(
            version.node ? (version.counter - 1) * RingTables::kWriters + version.node.value : 0),
        ring_bits(one.operation.silent()), ring_bits(one.operation.holders())};
    const auto [place, is_new] =
        ids_.try_emplace({one.slot, static_cast<int>(state.phase), state.epoch, state.version,
                          state.silent, state.holders},
                         static_cast<RingTables::Id>(found_.size()));
    if (is_new) {
      found_.push_back(one);
      states_.push_back(state);
    }
    return place->second;
  }

  void expand(std::size_t id) {
    RingTables::OperationState state = states_[id];
    for (int epoch = state.epoch; epoch < RingTables::kEpochs; ++epoch) {
      Found next = found_[id];
      next.epoch = epoch;
      if (epoch > state.epoch) next.operation.follow(layouts_[epoch].plan_of({}));
      state.after_epoch[epoch] = id_of(next);
    }
    for (int node = 0; node < RingTables::kNodes; ++node) {
      if ((state.silent >> node & 1) == 0) continue;
      Found next = found_[id];
      next.operation.receive_stored(ring_node(node));
      state.after_stored[node] = id_of(next);
      for (int version = 0; version < RingTables::kVersions; ++version) {
        next = found_[id];
        quorum::HybridClock clock(ring_node(next.slot), {});
        next.operation.receive_copy(ring_node(node), copy_of(version), clock, {});
        state.after_copy[node][version] = id_of(next);
      }
    }
    states_[id] = state;
  }

  const RingLayouts& layouts_;
  std::vector<RingTables::OperationState>& states_;
  const quorum::LastTsMerger merger_ = {};
  std::vector<Found> found_;
  std::map<std::array<int, 6>, RingTables::Id> ids_;
};

}  // namespace

RingTables::RingTables() {
  const RingLayouts layouts = ring_layouts();
  OperationWalk(layouts, operations).run();
  for (int epoch = 0; epoch < kEpochs; ++epoch) {
    const quorum::Plan& plan = layouts[epoch].plan_of({});
    owners[epoch] = ring_bits(plan.readers.nodes) | ring_bits(plan.others.nodes);
    for (int set = 0; set < kSets; ++set) {
      is_step_done[epoch][0][set] = layouts[epoch].is_step_done(ring_nodes(set), {});
      is_step_done[epoch][1][set] =
          layouts[epoch].is_step_done(ring_nodes(set), {ring_node(kJoiner)});
    }
  }
  for (int set = 0; set < kSets; ++set) {
    has_copied[set] = layouts[kCopying].has_copied(ring_node(kJoiner), ring_nodes(set));
  }
}

}  // namespace plumbline::model
